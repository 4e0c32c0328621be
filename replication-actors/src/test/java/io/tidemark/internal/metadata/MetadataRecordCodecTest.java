package io.tidemark.internal.metadata;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.tidemark.common.Acl;
import io.tidemark.internal.protocol.PartitionId;
import io.tidemark.internal.protocol.metadata.BackupStatus;
import io.tidemark.internal.protocol.metadata.DeclaredRetention;
import io.tidemark.internal.protocol.metadata.MetadataRecord;
import io.tidemark.internal.protocol.metadata.MetadataRecord.BrokerFenced;
import io.tidemark.internal.protocol.metadata.MetadataRecord.BrokerShuttingDown;
import io.tidemark.internal.protocol.metadata.MetadataRecord.BrokerSnapshot;
import io.tidemark.internal.protocol.metadata.MetadataRecord.BrokerUnfenced;
import io.tidemark.internal.protocol.metadata.MetadataRecord.ClusterNamed;
import io.tidemark.internal.protocol.metadata.MetadataRecord.LeaderStarted;
import io.tidemark.internal.protocol.metadata.MetadataRecord.NoOperation;
import io.tidemark.internal.protocol.metadata.MetadataRecord.PartitionChanged;
import io.tidemark.internal.protocol.metadata.MetadataRecord.ProducerIdsGiven;
import io.tidemark.internal.protocol.metadata.MetadataRecord.TopicCreated;
import io.tidemark.internal.protocol.metadata.NodeState;
import io.tidemark.internal.protocol.metadata.PartitionState;
import io.tidemark.internal.protocol.metadata.RecognizedCluster;
import io.tidemark.internal.protocol.metadata.RestoreOrder;
import io.tidemark.internal.protocol.metadata.RestoreOrigin;
import io.tidemark.internal.protocol.metadata.RestoreState;
import io.tidemark.internal.protocol.metadata.SettingsOwner;
import io.tidemark.internal.protocol.metadata.StateMachineHosts;
import io.tidemark.internal.protocol.metadata.StoreOwnership;
import io.tidemark.internal.version.FeatureLevel;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import org.junit.jupiter.api.Test;

class MetadataRecordCodecTest {
  private static final UUID ID = UUID.fromString("0f0e0d0c-0b0a-4908-8706-050403020100");

  private static final Acl RULE =
      Acl.deny("User:a", Acl.Operation.READ, Acl.Resource.GROUP, "g").prefixed();

  private static final List<MetadataRecord> ONE_OF_EACH =
      List.of(
          new LeaderStarted(3, 7),
          BrokerFixtures.registrationRecord(
              /* id= */ 1,
              ID,
              new UUID(1, 2),
              "host:25520",
              /* livenessPort= */ 7001,
              "rack-a",
              /* maxMessageBytes= */ 2 << 20),
          new BrokerFenced(
              /* brokerId= */ 1, /* brokerEpoch= */ Long.MAX_VALUE, /* expired= */ true),
          new BrokerUnfenced(1, 0),
          new BrokerShuttingDown(2, 1L << 40),
          new MetadataRecord.BrokerUnregistered(2, 5),
          new ClusterNamed(new UUID(6, 7)),
          new BrokerSnapshot(
              /* brokerId= */ 1,
              /* brokerEpoch= */ 9,
              ID,
              new UUID(1, 2),
              "host:25520",
              /* livenessPort= */ 7001,
              "rack-a",
              /* maxMessageBytes= */ 2 << 20,
              /* fenced= */ true,
              /* shuttingDown= */ false,
              /* interrupted= */ true,
              /* expired= */ true,
              "k:9092",
              /* clientPort= */ 7002,
              /* revoked= */ true,
              "1.2.3",
              /* minLevel= */ 1,
              /* maxLevel= */ 2),
          new MetadataRecord.FeatureLevelSet(FeatureLevel.of(1)),
          new MetadataRecord.BrokerStarted(2, 9),
          new MetadataRecord.LeaseRevoked(2, 9),
          new MetadataRecord.SessionExpired(2, 9),
          new MetadataRecord.AclCreated(RULE),
          new MetadataRecord.AclDeleted(RULE),
          new TopicCreated("orders", ID, Map.of("min-insync-replicas", "2")),
          new PartitionChanged(
              new PartitionId(ID, 5),
              new PartitionState(
                  List.of(1, 2, 3),
                  List.of(1),
                  List.of(3),
                  /* leader= */ 1,
                  /* leaderEpoch= */ 4,
                  /* partitionEpoch= */ 9,
                  /* recovering= */ true,
                  List.of(2),
                  List.of(3),
                  List.of(2),
                  /* uncleanEpoch= */ 4,
                  /* pinned= */ false,
                  /* lastKnownElr= */ List.of(),
                  /* provisional= */ false)),
          new MetadataRecord.TopicConfigured(ID, Map.of("retention-time", "1 h")),
          new MetadataRecord.TopicDeleted(ID),
          new MetadataRecord.NodeChanged(
              1,
              new NodeState(
                  NodeState.Mode.DRAINING,
                  true,
                  NodeState.Disk.FULL,
                  2,
                  NodeState.Vote.GROWN,
                  /* withoutServices= */ true)),
          new MetadataRecord.DirectoriesSeen(List.of(new MetadataRecord.DirectorySeen(ID, 7))),
          new MetadataRecord.SettingsChanged(SettingsOwner.broker(1), Map.of("rate", "1")),
          new MetadataRecord.QuorumRecovered(3),
          new MetadataRecord.RecognizedClusterChanged(
              new RecognizedCluster(2, List.of(-5L, 6L), List.of(7L), true)),
          new MetadataRecord.BackupsChanged(
              new BackupStatus(
                  /* sinceMs= */ 1,
                  /* lastCompleteMs= */ 2,
                  /* overdueMs= */ 3,
                  /* holdMs= */ 4,
                  "away")),
          new MetadataRecord.StoreWriterChanged(
              StoreOwnership.NONE.withWriters(List.of(7L), List.of(8), "staging:2551")),
          new MetadataRecord.RestoreOrdered(1, RestoreOrder.NONE),
          new MetadataRecord.OriginChanged(RestoreOrigin.NONE),
          new MetadataRecord.RestoreChanged(RestoreState.NONE),
          new MetadataRecord.HostingChanged(
              "__machines.cart",
              new StateMachineHosts(
                  1,
                  new DeclaredRetention(
                      /* version= */ 2, /* eventsMs= */ 3, /* idempotencyMs= */ 4),
                  List.of(new StateMachineHosts.Host(5, new UUID(6, 7), DeclaredRetention.NONE)))),
          new MetadataRecord.TopicRestored(ID, true),
          new MetadataRecord.ChangeCompleted(ID, /* offset= */ 7),
          new NoOperation(),
          new ProducerIdsGiven(1_000));

  @Test
  void every_kind_of_record_is_equal_after_encoding_and_decoding() {
    Set<Class<?>> kinds = new HashSet<>();
    for (MetadataRecord record : ONE_OF_EACH) {
      kinds.add(record.getClass());
      assertEquals(record, MetadataRecordCodec.decode(MetadataRecordCodec.encode(record)));
    }
    assertEquals(Set.of(MetadataRecord.class.getPermittedSubclasses()), kinds);
  }

  @Test
  void a_record_is_encoded_with_its_kind_name_instead_of_its_class_name() {
    String text =
        new String(MetadataRecordCodec.encode(ONE_OF_EACH.get(2)), StandardCharsets.ISO_8859_1);
    assertThat(text).contains("broker-fenced");
  }

  @Test
  void a_newer_version_is_rejected_with_an_error_that_names_it() {
    byte[] bytes = MetadataRecordCodec.encode(new ProducerIdsGiven(1));
    bytes[0] = 2;
    assertThat(rejectionOf(bytes)).contains("version 2, but this release reads versions up to 1");
  }

  @Test
  void bytes_that_are_not_a_record_are_rejected() {
    byte[] whole = MetadataRecordCodec.encode(ONE_OF_EACH.get(1));
    assertThat(rejectionOf(new byte[0])).contains("empty");
    for (int length = 1; length < whole.length; length++) {
      assertThat(rejectionOf(Arrays.copyOf(whole, length))).contains("not a metadata record");
    }
    assertThat(rejectionOf(Arrays.copyOf(whole, whole.length + 1)))
        .contains("not a metadata record");
    byte cborNull = (byte) 0xf6;
    assertThat(rejectionOf(new byte[] {1, cborNull})).contains("not a metadata record");
  }

  private static String rejectionOf(byte[] bytes) {
    return assertThrows(IllegalArgumentException.class, () -> MetadataRecordCodec.decode(bytes))
        .getMessage();
  }
}
