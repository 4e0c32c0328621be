package io.tidemark.entities;

import static io.tidemark.entities.SharedNode.awaitMessages;
import static io.tidemark.entities.SharedNode.kit;
import static io.tidemark.entities.SharedNode.result;
import static io.tidemark.entities.SharedNode.system;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.tidemark.client.ProducerRecord;
import io.tidemark.client.ProducerSettings;
import io.tidemark.cluster.Tidemark;
import io.tidemark.entities.internal.journal.JournalStores;
import io.tidemark.internal.entityjournal.JournalRecord;
import io.tidemark.internal.supervision.BackgroundFailures;
import io.tidemark.serialization.Serializer;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/** A purge completes at once, and the outboxes that began before it still publish its events. */
@ExtendWith(SharedNode.class)
@Tag("long")
class PurgeTest {
  private final ReplicatedJournal journal = ReplicatedJournal.get(system);
  private String name;
  private Outbox outbox;

  /** The outbox, its topic and its entity type have the same name. */
  private void createOutbox(String outboxName) {
    name = outboxName;
    kit.createTopic(name, 1);
    startOutbox();
  }

  private void startOutbox() {
    outbox =
        Outbox.<String, String, String>start(
            system,
            name,
            name,
            ProducerSettings.create(
                Tidemark.get(system).client(), Serializer.string(), Serializer.string()),
            envelope -> List.of(new ProducerRecord<>(name, envelope.event().strip())));
  }

  @AfterEach
  void removeOutbox() {
    result(outbox.stop());
    result(Outbox.remove(system, name));
  }

  @Test
  void a_purge_right_after_the_first_start_of_an_outbox_still_lets_the_outbox_publish_the_events() {
    Notebook.of("Fresh|1").write("closed");
    createOutbox("Fresh");

    result(journal.purge("Fresh|1"));

    Notebook.of("Fresh|1").write("reopened");
    assertThat(awaitMessages(kit, name, 1)).startsWith("closed");
  }

  @Test
  void a_stopped_outbox_publishes_deleted_large_and_purged_events_even_after_a_compaction() {
    createOutbox("Closing");
    Notebook account = Notebook.of("Closing|1").write("opened");
    awaitMessages(kit, name, 1);
    result(outbox.stop());
    account.write("closed").deleteEventsTo(2);
    account.write("large" + " ".repeat(1 << 20));

    result(journal.purge("Closing|1"));
    assertThat(Notebook.of("Closing|1").recovered()).isEmpty();
    var admin = kit.client().admin();
    result(admin.alterTopicConfigs("__journal", Map.of("min.compaction.lag.ms", "0"), List.of()));
    try {
      result(admin.compact("__journal"));
    } finally {
      result(
          admin.alterTopicConfigs(
              "__journal", Map.of("min.compaction.lag.ms", "86400000"), List.of()));
    }
    startOutbox();

    assertThat(awaitMessages(kit, name, 3)).containsExactly("opened", "closed", "large");
  }

  @Test
  void an_outbox_publishes_neither_dropped_events_nor_those_of_a_purge_before_its_first_start() {
    Notebook.of("Late|1").write("purged before the start");
    result(journal.purge("Late|1"));
    createOutbox("Late");
    Notebook.of("Late|1").write("first");
    awaitMessages(kit, name, 1);
    result(outbox.stop());
    Notebook.of("Late|1").write("dropped");

    result(journal.purge("Late|1"));
    result(journal.purgeAndDropUnread("Late|1"));
    Notebook.of("Late|1").write("last");
    startOutbox();

    assertThat(awaitMessages(kit, name, 2)).containsExactly("first", "last");
  }

  @Test
  void an_outbox_that_is_removed_while_it_runs_publishes_nothing_more() {
    createOutbox("Retired");
    Notebook entity = Notebook.of("Retired|1").write("before");
    awaitMessages(kit, name, 1);

    result(Outbox.remove(system, name));
    entity.write("after");
    result(outbox.stop());
    startOutbox();

    await()
        .atMost(Duration.ofSeconds(60))
        .until(
            () -> BackgroundFailures.get(system).current().toString(),
            it -> it.contains("outbox/Retired was retired"));
    assertThat(awaitMessages(kit, name, 1)).containsExactly("before");
  }

  @Test
  void a_purge_erases_a_snapshot_that_the_entity_has_saved_in_another_journal() {
    createOutbox("Split");
    JournalStores tenant = JournalStores.of(system, "tenant.journal");
    Notebook.of(system, "Split|1", "tenant.journal", "")
        .write("personal")
        .storeSnapshot("personal");
    var snapshots =
        result(
            JournalStores.of(system).call(it -> CompletableFuture.completedFuture(it.snapshots())));
    assertThat(result(snapshots.load("Split|1", JournalRecord.SnapshotRange.ALL))).isPresent();

    result(ReplicatedJournal.get(system, "tenant.journal").purge("Split|1"));

    assertThat(result(snapshots.load("Split|1", JournalRecord.SnapshotRange.ALL))).isEmpty();
    assertThat(result(tenant.call(it -> it.events().readHead("Split|1"))).offset()).isNegative();
  }

  @Test
  void a_purge_keeps_the_snapshot_of_an_actor_without_events_in_another_journal() {
    createOutbox("Shared");
    Notebook.of(system, "Shared|1", "", "").storeSnapshot("its only data");
    Notebook.of(system, "Shared|1", "tenant.journal", "").write("personal");

    assertThat(ReplicatedJournal.get(system, "tenant.journal").purge("Shared|1"))
        .failsWithin(Duration.ofMinutes(1))
        .withThrowableThat()
        .withMessageContaining("Nothing was erased");
  }
}
