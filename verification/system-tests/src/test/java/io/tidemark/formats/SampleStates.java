package io.tidemark.formats;

import static io.tidemark.formats.SampleApplication.ACCOUNTS;
import static io.tidemark.formats.SampleApplication.LARGE_TEXT;
import static io.tidemark.formats.SampleApplication.result;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertTrue;

import akka.actor.typed.ActorSystem;
import akka.actor.typed.javadsl.Behaviors;
import akka.persistence.query.EventEnvelope;
import akka.persistence.query.Offset;
import akka.persistence.state.DurableStateStoreRegistry;
import akka.persistence.state.javadsl.DurableStateUpdateStore;
import akka.persistence.state.javadsl.GetObjectResult;
import akka.projection.MergeableOffset;
import akka.serialization.SerializationExtension;
import akka.stream.javadsl.Sink;
import akka.stream.javadsl.Source;
import io.tidemark.client.ConsumerSettings;
import io.tidemark.client.TopicPartition;
import io.tidemark.cluster.Tidemark;
import io.tidemark.entities.JournalQueries;
import io.tidemark.entities.ReplicatedJournal;
import io.tidemark.formats.SampleApplication.Account;
import io.tidemark.formats.SampleApplication.Deposit;
import io.tidemark.formats.SampleApplication.Diary;
import io.tidemark.formats.SampleApplication.GetAccount;
import io.tidemark.formats.SampleApplication.GetNoteHash;
import io.tidemark.machines.MachineSet;
import io.tidemark.machines.Machines;
import io.tidemark.processes.Polling;
import io.tidemark.projection.TidemarkSourceProvider;
import io.tidemark.recipes.LeaderElection;
import io.tidemark.recipes.Locks;
import io.tidemark.recipes.ReplicatedMap;
import io.tidemark.recipes.Schedule;
import io.tidemark.recipes.ScheduledJob;
import io.tidemark.serialization.Deserializer;
import java.time.Duration;
import java.time.Instant;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;

/**
 * Checks the state machines, recipes and entities of the frozen samples, and adds to them. The
 * topics of the accounts, the map and the journal were compacted. The map "notes" has the values
 * that only the writing cluster could know, such as fencing tokens and the offsets of queries.
 */
final class SampleStates {
  private static final Duration LOCK_TIME_TO_LIVE = Duration.ofSeconds(30);

  private final ActorSystem<Void> node;
  private final MachineSet<?, Account> accounts;
  private final ReplicatedMap<String> notes;
  private final Locks locks;

  SampleStates(ActorSystem<Void> node) {
    this.node = node;
    accounts = Machines.get(node).init(ACCOUNTS);
    notes = ReplicatedMap.of(Machines.get(node), "notes", String.class);
    locks = Locks.get(node);
  }

  void checkAndExtend() {
    checkStateMachines();
    checkMap();
    checkQueryOffsets();
    checkEntities();
    checkDurableStates();
    checkScheduledJob();
    checkLockAndLeaderElection();
  }

  private void checkStateMachines() {
    assertThat(result(accounts.refFor("large").ask(new GetNoteHash())))
        .isEqualTo(LARGE_TEXT.hashCode());
    assertThat(result(accounts.refFor("ann").ask(new Deposit(1)))).isEqualTo(312);
    assertThat(account("closed")).isEqualTo(new Account(0, ""));
    assertThat(all(accounts.list("overdrawn"))).containsExactly("bob");

    // The idempotency key is known, so the command gets the stored reply and has no effect.
    assertThat(result(accounts.refFor("bob").ask(new Deposit(-5), "withdrawal"))).isEqualTo(-5);
    assertThat(result(accounts.refFor("bob").ask(new Deposit(5)))).isZero();

    Polling.await("both pending timers", SampleApplication.TIMEOUT)
        .untilAsserted(() -> assertThat(account("saver").balance()).isEqualTo(21));
  }

  private void checkMap() {
    assertThat(note("greeting")).isEqualTo("hello");
    assertThat(all(notes.keys("re"))).containsExactly("revision");
    long revision = Long.parseLong(note("revision"));

    assertThat(result(notes.compareAndSet("greeting", revision, "again")).orElseThrow())
        .isGreaterThan(revision);
  }

  /** Resumes from the offsets of the first tagged event and of the first remaining order. */
  private void checkQueryOffsets() {
    List<String> stored = List.of(note("journal-offset").split(":", -1));
    Offset offset =
        (Offset)
            SerializationExtension.get(node)
                .deserialize(
                    HexFormat.of().parseHex(stored.get(2)),
                    Integer.parseInt(stored.get(0)),
                    stored.get(1))
                .get();
    assertThat(all(JournalQueries.get(node).currentEventsByTag("marked", offset)))
        .extracting(EventEnvelope::event)
        .containsExactly("#2");

    TopicPartition partition = new TopicPartition("orders", 1);
    var position =
        new MergeableOffset<>(
            new scala.collection.immutable.Map.Map1<>(
                partition.toString(), note("projection-offset")));
    Supplier<CompletionStage<Optional<MergeableOffset<String>>>> offsetStore =
        () -> CompletableFuture.completedFuture(Optional.of(position));
    var consuming =
        ConsumerSettings.create(
            Tidemark.get(node).client(), Deserializer.string(), Deserializer.string());
    var orders = result(TidemarkSourceProvider.create(consuming, partition).source(offsetStore));
    assertThat(result(orders.runWith(Sink.head(), node)).value()).isEqualTo("c");
  }

  private void checkEntities() {
    JournalQueries queries = JournalQueries.get(node);
    assertThat(all(queries.currentEventsByPersistenceId("Diary|retained", 4, Long.MAX_VALUE)))
        .extracting(EventEnvelope::event)
        .containsExactly("d", "e", "f", "g");
    assertTrue(
        all(queries.currentEventsByPersistenceId("Diary|large", 1, 1).map(EventEnvelope::event))
            .equals(List.of(LARGE_TEXT)),
        "an event in several parts");

    // The first three events were deleted, so they can only come from a snapshot.
    assertThat(Diary.appendReplicated(node, "retained", "h")).isEqualTo("abcdefgh");
    assertTrue(
        Diary.appendReplicated(node, "large", "d").equals(LARGE_TEXT + "bcd"),
        "a snapshot in several parts");
    assertThat(Diary.appendReplicated(node, "purged", "new")).isEqualTo("new");
    assertThat(Diary.appendReplicated(node, "tagged", "#3")).isEqualTo("#1#2#3");
    assertThat(all(queries.currentEventsByTag("marked", Offset.noOffset())))
        .extracting(EventEnvelope::event)
        .containsExactly("#1", "#2", "#3");
  }

  private void checkDurableStates() {
    @SuppressWarnings("unchecked")
    DurableStateUpdateStore<String> states =
        DurableStateStoreRegistry.get(node)
            .getDurableStateStoreFor(DurableStateUpdateStore.class, ReplicatedJournal.STATE_STORE);

    assertThat(result(states.getObject("Cart|open")))
        .isEqualTo(new GetObjectResult<>(Optional.of("milk"), 2));
    assertThat(result(states.getObject("Cart|deleted")))
        .isEqualTo(new GetObjectResult<>(Optional.empty(), 2));
    assertThat(result(states.getObject("Cart|purged")))
        .isEqualTo(new GetObjectResult<>(Optional.empty(), 0));

    result(states.upsertObject("Cart|open", 3, "rice", "carts"));
    assertThat(result(states.getObject("Cart|open")).value()).contains("rice");
  }

  /** The job's first run failed, so that run is repeated with its original due time. */
  private void checkScheduledJob() {
    CompletableFuture<Instant> due = new CompletableFuture<>();
    ScheduledJob job =
        ScheduledJob.start(
            locks,
            "invoices",
            Schedule.every(Duration.ofSeconds(1)),
            run -> CompletableFuture.completedFuture(due.complete(run.due())));

    assertThat(result(due)).isEqualTo(Instant.parse(note("job-due")));
    result(job.stop());
  }

  /** A killed node held both locks, so they must expire, and the fencing tokens must increase. */
  private void checkLockAndLeaderElection() {
    CompletableFuture<Long> electedToken = new CompletableFuture<>();
    LeaderElection election =
        LeaderElection.start(
            locks,
            "importer",
            LOCK_TIME_TO_LIVE,
            lock -> {
              electedToken.complete(lock.token());
              return Behaviors.empty();
            });

    assertThat(result(locks.acquire("report", LOCK_TIME_TO_LIVE).granted()))
        .isGreaterThan(Long.parseLong(note("lock-token")));
    assertThat(result(electedToken)).isGreaterThan(Long.parseLong(note("election-token")));
    result(election.stop());
  }

  private Account account(String id) {
    return result(accounts.refFor(id).ask(new GetAccount()));
  }

  private String note(String key) {
    return result(notes.get(key)).orElseThrow().value();
  }

  private <T> List<T> all(Source<T, ?> source) {
    return result(source.runWith(Sink.seq(), node));
  }
}
