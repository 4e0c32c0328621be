package io.tidemark.internal.broker;

import static java.util.Collections.nCopies;
import static org.assertj.core.api.Assertions.assertThat;

import akka.actor.ExtendedActorSystem;
import akka.actor.testkit.typed.javadsl.ActorTestKit;
import akka.actor.typed.javadsl.Adapter;
import io.tidemark.common.Acl;
import io.tidemark.common.ErrorCode;
import io.tidemark.internal.channel.FrameSize;
import io.tidemark.internal.controller.node.BrokerRegistration;
import io.tidemark.internal.controller.topic.NewPartitions;
import io.tidemark.internal.format.Voter;
import io.tidemark.internal.metadata.BrokerFixtures;
import io.tidemark.internal.metadata.MetadataBatchCodec;
import io.tidemark.internal.protocol.PartitionId;
import io.tidemark.internal.protocol.controller.ControllerRequest;
import io.tidemark.internal.protocol.controller.ControllerRequest.AlterPartition;
import io.tidemark.internal.protocol.controller.ControllerRequest.AlterPartitions;
import io.tidemark.internal.protocol.controller.ControllerRequest.IsrMember;
import io.tidemark.internal.protocol.controller.ControllerRequest.RegisterBroker;
import io.tidemark.internal.protocol.controller.ControllerRequest.ReportReplicas;
import io.tidemark.internal.protocol.controller.ControllerResponse;
import io.tidemark.internal.protocol.controller.ControllerResponse.PartitionAltered;
import io.tidemark.internal.protocol.controller.QuorumDescription;
import io.tidemark.internal.protocol.metadata.DeclaredRetention;
import io.tidemark.internal.protocol.metadata.MetadataRecord;
import io.tidemark.internal.protocol.metadata.PartitionState;
import io.tidemark.internal.protocol.metadata.RecognizedCluster;
import io.tidemark.internal.protocol.metadata.StateMachineHosts;
import io.tidemark.internal.protocol.replica.FetchResponse;
import io.tidemark.internal.protocol.replica.FetchSnapshotResponse;
import io.tidemark.internal.quorum.model.QuorumSettings;
import io.tidemark.internal.quorum.model.VoterSet;
import io.tidemark.internal.retry.RequestIdGenerator;
import io.tidemark.internal.wire.BrokerMessage.TopicDescribed;
import io.tidemark.internal.wire.BrokerMessage.TopicsListed;
import io.tidemark.internal.wire.ClientMessageCodec;
import io.tidemark.internal.wire.ControlMessage;
import io.tidemark.internal.wire.ControlSerializer;
import io.tidemark.internal.wire.ReplicaMessage;
import io.tidemark.internal.wire.WireSerializer;
import java.io.NotSerializableException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.UUID;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.Test;

/**
 * Checks that the messages and records that grow with the cluster stay small at the documented
 * limits.
 */
class MessageSizeTest {
  private static final ActorTestKit KIT = ActorTestKit.create();

  /** The room for a message's body. The frame's header takes the rest. */
  private static final int MAX_BYTES = FrameSize.MIN_BYTES - 2_048;

  /** Control messages are not limited by the frame size, but a heartbeat may wait behind them. */
  private static final int MAX_CONTROL_MESSAGE_BYTES = 1 << 20;

  /** During a reassignment, a partition has its old and its new replicas. */
  private static final int MAX_REPLICAS = 2 * NewPartitions.MAX_REPLICATION_FACTOR;

  private static final int MAX_HOST_NAME_LENGTH = 253;

  private final ExtendedActorSystem system = (ExtendedActorSystem) Adapter.toClassic(KIT.system());
  private final ControlSerializer serializer = new ControlSerializer(system);
  private final Random random = new Random(1);
  private final List<Integer> brokers =
      listOf(BrokerRegistration.MAX_BROKERS, () -> 1_000_000_000 + random.nextInt(1_000_000_000));

  @AfterAll
  static void shutDown() {
    KIT.shutdownTestKit();
  }

  private static <T> List<T> listOf(int size, Supplier<T> element) {
    return Stream.generate(element).limit(size).toList();
  }

  private UUID uuid() {
    return new UUID(random.nextLong(), random.nextLong());
  }

  private PartitionId partition() {
    return new PartitionId(uuid(), NewPartitions.MAX_PARTITIONS - 1);
  }

  private String name(int length) {
    return String.join("", listOf(length, () -> Character.toString('a' + random.nextInt(26))));
  }

  private String address() {
    return name(MAX_HOST_NAME_LENGTH) + ":25520";
  }

  private PartitionState reassignment() {
    List<Integer> shuffled = new ArrayList<>(brokers);
    Collections.shuffle(shuffled, random);
    List<Integer> replicas = shuffled.subList(0, MAX_REPLICAS);
    return new PartitionState(
        replicas,
        /* isr= */ replicas,
        /* elr= */ List.of(),
        replicas.get(0),
        random.nextInt(Integer.MAX_VALUE),
        random.nextInt(Integer.MAX_VALUE),
        /* recovering= */ false,
        /* adding= */ replicas.subList(0, MAX_REPLICAS / 2),
        /* removing= */ replicas.subList(MAX_REPLICAS / 2, MAX_REPLICAS),
        /* offline= */ List.of(),
        /* uncleanEpoch= */ 0,
        /* pinned= */ true,
        /* lastKnownElr= */ List.of(),
        /* provisional= */ false);
  }

  private void assertFits(ControlMessage message) throws NotSerializableException {
    byte[] bytes = serializer.toBinary(message);

    assertThat(bytes.length).isLessThan(MAX_CONTROL_MESSAGE_BYTES);
    assertThat(serializer.fromBinary(bytes, serializer.manifest(message))).isEqualTo(message);
  }

  private void assertFits(ControllerRequest request) throws NotSerializableException {
    var replyTo = KIT.<ReplicaMessage.ControllerAnswered>createTestProbe().getRef();
    assertFits(new ReplicaMessage.ControllerAsk(Long.MAX_VALUE, request, replyTo));
  }

  private void assertFits(ControllerResponse response) throws NotSerializableException {
    assertFits(new ReplicaMessage.ControllerAnswered(Long.MAX_VALUE, response, Long.MAX_VALUE));
  }

  @Test
  void a_registration_with_the_most_lost_logs_fits() throws Exception {
    List<PartitionId> lost = listOf(RegisterBroker.MAX_LOST, this::partition);

    assertFits(
        new ControllerRequest.ReportLostLogs(
            BrokerFixtures.registration(
                brokers.get(0), uuid(), uuid(), uuid(), address(), 0, "", 1 << 20, true, lost)));
  }

  @Test
  void a_heartbeat_of_a_broker_with_standbys_of_all_partitions_fits() throws Exception {
    var broker =
        new BrokerLifecycle(
            BrokerFixtures.registration(1, uuid(), uuid(), address()), new RequestIdGenerator(1));
    long requestId = broker.pollRequest(0, false, 0).orElseThrow().requestId();
    broker.handleResponse(
        requestId, new ControllerResponse.BrokerRegistered(ErrorCode.NONE, 1), uuid(), 0);
    broker.setLoadedStandbys(listOf(NewPartitions.MAX_PARTITIONS_PER_CLUSTER, this::partition));

    assertFits(broker.pollRequest(0, false, 0).orElseThrow().request());
  }

  @Test
  void the_largest_report_of_failed_replicas_fits() throws Exception {
    Supplier<List<PartitionId>> replicas =
        () -> listOf(ReportReplicas.MAX_REPLICAS, this::partition);

    assertFits(new ReportReplicas(1, 1, replicas.get(), replicas.get(), replicas.get()));
  }

  @Test
  void the_largest_batch_of_isr_proposals_and_its_response_fit() throws Exception {
    Supplier<AlterPartition> proposal =
        () -> {
          List<IsrMember> isr =
              reassignment().isr().stream().map(id -> new IsrMember(id, 1_000L * id)).toList();
          return new AlterPartition(partition(), 1, 1L << 40, 70_000, 70_000, isr, false);
        };
    Supplier<ControllerResponse> answer =
        () -> new PartitionAltered(ErrorCode.NONE, partition(), reassignment());

    assertFits(new AlterPartitions(listOf(AlterPartitions.MAX_PROPOSALS, proposal)));
    assertFits(
        new ControllerResponse.PartitionsAltered(
            ErrorCode.NONE, listOf(AlterPartitions.MAX_PROPOSALS, answer)));
  }

  @Test
  void the_description_of_the_largest_topic_in_the_largest_cluster_fits() throws Exception {
    // The hosts of a cluster share their domain, but nothing else.
    String domain = "." + name(MAX_HOST_NAME_LENGTH - 64) + ":25520";
    Map<Integer, String> addresses =
        brokers.stream().collect(Collectors.toMap(id -> id, id -> name(63) + domain));
    List<PartitionState> partitions = listOf(NewPartitions.MAX_PARTITIONS, this::reassignment);
    var description =
        new TopicDescribed(
            ErrorCode.NONE, name(249), uuid(), 1 << 20, partitions, addresses, brokers, 1, 1);

    assertThat(ClientMessageCodec.write(description).remaining())
        .isLessThan(FrameSize.acceptedBytes(system.settings().config()));
  }

  @Test
  void a_page_of_the_longest_topic_names_fits() throws Exception {
    Map<String, UUID> topics =
        listOf(TopicsListed.MAX_TOPICS, () -> name(249)).stream()
            .collect(Collectors.toMap(name -> name, name -> uuid()));

    assertFits(new TopicsListed(ErrorCode.NONE, topics, Long.MAX_VALUE));
  }

  @Test
  void a_page_of_the_longest_acls_fits() throws Exception {
    String wide = "\u20ac".repeat(250);
    Acl acl = Acl.allow(Acl.USER + wide, Acl.Operation.READ, Acl.Resource.GROUP, wide);

    assertFits(
        new ControllerResponse.AclsListed(ErrorCode.NONE, nCopies(Acl.MAX_PER_MESSAGE, acl)));
  }

  @Test
  void the_description_of_a_quorum_with_the_most_observers_fits() throws Exception {
    List<QuorumDescription.Replica> observers =
        brokers.stream()
            .map(id -> new QuorumDescription.Replica(id, uuid(), 1L << 40, 70_000, 70_000))
            .toList();
    var quorum =
        new QuorumDescription(1, 1, 1, observers.subList(0, VoterSet.MAX_VOTERS), observers);

    assertFits(new ControllerResponse.QuorumDescribed(ErrorCode.NONE, quorum));
  }

  @Test
  void a_fetch_of_the_metadata_log_and_a_part_of_its_snapshot_fit() {
    int fetchBytes = QuorumSettings.DEFAULT.fetchMaxBytes();
    List<Voter> voters = listOf(VoterSet.MAX_VOTERS, () -> new Voter(1, uuid(), address()));
    var part =
        new FetchSnapshotResponse(
            ErrorCode.NONE,
            new FetchResponse.CurrentLeader(1, 1),
            /* snapshotEnd= */ 1,
            /* snapshotEpoch= */ 1,
            voters,
            /* size= */ 1L << 30,
            /* position= */ 0,
            ByteBuffer.allocate(fetchBytes));

    assertThat(new WireSerializer(system).toBinary(new ReplicaMessage.Reply(1, part)).length)
        .isLessThan(MAX_BYTES);
    assertThat(Math.max(fetchBytes, MetadataBatchCodec.MAX_BATCH_BYTES))
        .isLessThan(MAX_BYTES - WireSerializer.OVERHEAD_BYTES);
  }

  @Test
  void the_metadata_records_that_list_all_nodes_fit_into_a_batch() {
    var retention = new DeclaredRetention(Integer.MAX_VALUE, Long.MAX_VALUE, Long.MAX_VALUE);
    var hosts = brokers.stream().map(id -> new StateMachineHosts.Host(id, uuid(), retention));
    var directories =
        brokers.stream().map(id -> new MetadataRecord.DirectorySeen(uuid(), 1L << 40));
    List<Long> uids = listOf(brokers.size(), random::nextLong);
    Stream<MetadataRecord> records =
        Stream.of(
            new MetadataRecord.HostingChanged(
                name(249), new StateMachineHosts(0, retention, hosts.toList())),
            new MetadataRecord.DirectoriesSeen(directories.toList()),
            new MetadataRecord.RecognizedClusterChanged(
                new RecognizedCluster(1, uids, uids, true)));

    assertThat(records).allSatisfy(MetadataBatchCodec::encodeWithinLimit);
  }
}
