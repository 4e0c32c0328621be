package io.tidemark;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import io.tidemark.client.internal.core.producer.Partitioner;
import io.tidemark.entities.internal.journal.JournalPluginSettings;
import io.tidemark.internal.entityjournal.JournalTopic;
import io.tidemark.internal.entityjournal.StreamId;
import io.tidemark.internal.log.compaction.CompactionSettings;
import io.tidemark.internal.metadata.TopicConfig;
import io.tidemark.internal.protocol.TopicName;
import io.tidemark.internal.protocol.group.GroupRequestRules;
import io.tidemark.internal.protocol.replica.TransactionRequest;
import io.tidemark.machines.MachineType;
import io.tidemark.machines.internal.core.model.MachineCall;
import io.tidemark.machines.internal.core.model.MachineSettings;
import io.tidemark.recipes.internal.LockMachine;
import io.tidemark.recipes.internal.MapMachine;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.function.ToIntFunction;
import org.junit.jupiter.api.Test;

/**
 * Pins the defaults, names and hash functions that describe stored data but are not stored with it.
 * A node cannot adopt such a value from the data, so a release that changed it would hide, misroute
 * or delete the data of an unchanged application. If a test here fails, undo the change.
 */
class ReleasedDefaultsTest {
  private static final List<String> KEYS = List.of("Cart|42", "alice", "order-2027-0001");
  private static final int PARTITIONS = 1_000;

  private final Config defaults = ConfigFactory.defaultReference();

  @Test
  void the_functions_that_assign_keys_to_partitions_never_change() {
    assertPartitions("state machines", id -> MachineCall.partitionOf(id, PARTITIONS), 24, 546, 745);
    assertPartitions(
        "records", key -> Partitioner.partitionOf(UTF_8.encode(key), PARTITIONS), 302, 749, 856);
    assertPartitions(
        "consumer groups", id -> GroupRequestRules.partitionOf(id, PARTITIONS), 810, 40, 804);
    assertPartitions(
        "transactions",
        id -> new TransactionRequest.DescribeTransaction(id).coordinatorPartition(PARTITIONS),
        810,
        40,
        804);
    assertPartitions("entities' slices", id -> StreamId.Kind.EVENTS.of(id).slice(), 838, 640, 716);
    JournalTopic journal = new JournalTopic(TopicName.JOURNAL, 13);
    assertPartitions("entities", id -> journal.partitionOf(StreamId.Kind.EVENTS.of(id)), 10, 8, 9);
  }

  private static void assertPartitions(
      String data, ToIntFunction<String> function, int... released) {
    assertThat(KEYS.stream().mapToInt(function).toArray())
        .as(
            "Stored %s stay where the released function put them. Another function would look for them in other partitions, and find nothing",
            data)
        .containsExactly(released);
  }

  @Test
  void the_names_of_the_topics_that_store_an_applications_state_never_change() {
    String reason =
        "The name is all that leads to the data. With another name, an application would start on a new, empty topic";
    assertThat(
            List.of(
                MachineType.of("cart", 0L).topic(),
                MapMachine.type("owners").topic(),
                LockMachine.TYPE.topic(),
                TopicName.JOBS,
                TopicName.GROUPS,
                TopicName.TRANSACTIONS))
        .as(reason)
        .containsExactly(
            "__machines.cart",
            "__machines.map.owners",
            "__machines.locks",
            "__machines.tidemark.jobs",
            "__consumer_offsets",
            "__transaction_state");
    for (String plugin : List.of("journal", "snapshot-store", "state-store", "query")) {
      assertThat(JournalPluginSettings.of(defaults, "tidemark.entities." + plugin).topic())
          .as(reason)
          .isEqualTo("__journal");
    }
    Config tenant = ConfigFactory.parseString("copy.journal-name = tenant").withFallback(defaults);
    assertThat(JournalPluginSettings.of(tenant, "copy").topic())
        .as(reason)
        .isEqualTo("__journal.tenant");
  }

  @Test
  void the_settings_that_a_topic_does_not_store_never_change() {
    String reason =
        "A topic stores only some of its settings, and every node fills in the others from the code. Another value would change which records existing topics delete";
    TopicConfig plain = TopicConfig.parse(Map.of());
    assertThat(plain.compaction()).as(reason).isNull();
    assertThat(plain.retentionBytes()).as(reason).isEqualTo(TopicConfig.UNLIMITED);
    assertThat(plain.retentionMs()).as(reason).isEqualTo(TopicConfig.UNLIMITED);
    assertThat(TopicConfig.parse(Map.of("cleanup-policy", "compact")).compaction())
        .as(reason)
        .isEqualTo(
            new CompactionSettings(
                /* deleteRetentionMs= */ Duration.ofDays(1).toMillis(),
                /* minCleanableDirtyRatio= */ 0.5,
                /* minLagMs= */ 0,
                /* maxLagMs= */ Long.MAX_VALUE));
  }

  @Test
  void the_default_retention_of_backups_and_idempotency_keys_never_changes() {
    String reason =
        "This default also applies to existing data. A shorter retention would delete data that an application relies on, and a longer one would keep data that it expects to be erased";
    assertThat(defaults.getDuration("tidemark.backup.retention")).as(reason).hasDays(7);
    assertThat(Duration.ofMillis(MachineSettings.DEFAULT.idempotencyMs())).as(reason).hasDays(1);
  }

  @Test
  void group_offsets_never_expire_by_default() {
    assertThat(defaults.getString("tidemark.groups.offsets-retention"))
        .as("This default also applies to existing groups, which would process their topics again")
        .isEqualTo("unlimited");
  }

  @Test
  void the_default_version_of_a_state_machine_type_never_changes() {
    assertThat(MachineSettings.DEFAULT.version())
        .as(
            "The version is stored with a type's data. Another default would look like a deployment or a rollback of every type that names no version")
        .isEqualTo(1);
  }

  @Test
  void the_default_number_of_shards_of_entities_on_their_leaders_never_changes() {
    assertThat(ConfigFactory.defaultReference().getInt("tidemark.entities.partitions"))
        .as(
            "The number is part of each shard's ID. With another number, old and new nodes could not reach each other's entities, and Akka would not restart remembered entities")
        .isEqualTo(16);
  }
}
