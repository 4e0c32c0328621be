package io.tidemark.entities;

import static io.tidemark.entities.SharedNode.assertMessageContains;
import static io.tidemark.entities.SharedNode.awaitMessages;
import static io.tidemark.entities.SharedNode.failureOf;
import static io.tidemark.entities.SharedNode.kit;
import static io.tidemark.entities.SharedNode.result;
import static io.tidemark.entities.SharedNode.system;
import static org.assertj.core.api.Assertions.assertThat;

import akka.Done;
import io.tidemark.client.ProducerRecord;
import io.tidemark.client.ProducerSettings;
import io.tidemark.cluster.Tidemark;
import io.tidemark.entities.internal.journal.JournalStores;
import io.tidemark.internal.entityjournal.JournalCommand;
import io.tidemark.internal.entityjournal.JournalTopic;
import io.tidemark.internal.entityjournal.StreamId;
import io.tidemark.serialization.Serializer;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletionStage;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/** A purge must not erase events that an outbox has yet to publish. */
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
            envelope -> List.of(new ProducerRecord<>(name, envelope.event())));
  }

  @AfterEach
  void removeOutbox() {
    result(outbox.stop());
    result(Outbox.remove(system, name));
  }

  @Test
  void a_purge_right_after_the_first_start_of_an_outbox_waits_until_the_events_are_published() {
    Notebook.of("Fresh|1").write("closed");
    createOutbox("Fresh");

    result(journal.purge("Fresh|1"));

    Notebook.of("Fresh|1").write("reopened");
    assertThat(awaitMessages(kit, name, 1)).startsWith("closed");
  }

  @Test
  void a_purge_waits_until_a_stopped_outbox_has_published_even_deleted_events() {
    createOutbox("Closing");
    Notebook account = Notebook.of("Closing|1").write("opened");
    awaitMessages(kit, name, 1);
    result(outbox.stop());
    account.write("closed").deleteEventsTo(2);

    CompletionStage<Done> purged = journal.purge("Closing|1");
    startOutbox();
    result(purged);

    Notebook.of("Closing|1").write("reopened");
    assertThat(awaitMessages(kit, name, 2)).startsWith("opened", "closed");
  }

  @Test
  void a_purge_times_out_and_names_the_stopped_outbox_but_purge_without_waiting_succeeds() {
    createOutbox("Stopped");
    Notebook.of("Stopped|published").write("published");
    awaitMessages(kit, name, 1);
    result(outbox.stop());
    Notebook.of("Stopped|unpublished").write("unpublished");
    Notebook.of(otherTypeInPartitionOf("Stopped|published")).write("of another type");

    Throwable failure = failureOf(journal.purge("Stopped|unpublished", Duration.ofMillis(200)));

    assertMessageContains(
        failure, "Stopped|unpublished", "the outbox 'Stopped'", "purgeWithoutWaiting");
    assertThat(Notebook.of("Stopped|unpublished").recovered()).hasSize(1);
    result(journal.purge("Stopped|published"));
    result(journal.purge(otherTypeInPartitionOf("Stopped|published")));
    result(journal.purgeWithoutWaiting("Stopped|unpublished"));
    assertThat(Notebook.of("Stopped|unpublished").recovered()).isEmpty();
  }

  private static String otherTypeInPartitionOf(String persistenceId) {
    int partition = JournalTopic.DEFAULT.partitionOf(StreamId.Kind.EVENTS.of(persistenceId));
    return IntStream.range(0, 10_000)
        .mapToObj(number -> "Unrelated|" + number)
        .filter(id -> JournalTopic.DEFAULT.partitionOf(StreamId.Kind.EVENTS.of(id)) == partition)
        .findFirst()
        .orElseThrow();
  }

  @Test
  void a_conditional_purge_erases_nothing_if_the_entity_has_written_since_the_check() {
    createOutbox("Racing");
    Notebook entity = Notebook.of("Racing|1").write("checked");
    JournalStores stores = JournalStores.of(system);
    long checked = result(stores.call(it -> it.events().readHead("Racing|1"))).offset();
    entity.write("unchecked");

    var purge = new JournalCommand.Purge("Racing|1", "", checked, -1);

    boolean erased = result(stores.call(it -> it.events().purge(purge)));

    assertThat(erased).isFalse();
    assertThat(Notebook.of("Racing|1").recovered()).hasSize(2);
    awaitMessages(kit, name, 2);
  }
}
