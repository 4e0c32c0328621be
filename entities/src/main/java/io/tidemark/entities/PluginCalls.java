package io.tidemark.entities;

import akka.Done;
import akka.actor.AbstractActor;
import akka.actor.ActorRef;
import akka.actor.ExtendedActorSystem;
import akka.actor.Props;
import akka.actor.typed.ActorSystem;
import akka.actor.typed.javadsl.Receive;
import akka.persistence.AtomicWrite;
import akka.persistence.DeleteMessagesSuccess;
import akka.persistence.JournalProtocol;
import akka.persistence.Persistence;
import akka.persistence.PersistentEnvelope;
import akka.persistence.PersistentRepr;
import akka.persistence.SaveSnapshotSuccess;
import akka.persistence.SelectedSnapshot;
import akka.persistence.SnapshotProtocol;
import akka.persistence.SnapshotSelectionCriteria;
import com.typesafe.config.ConfigFactory;
import io.tidemark.client.internal.Failures;
import io.tidemark.common.ErrorCode;
import io.tidemark.common.JournalException;
import io.tidemark.entities.journal.JournalPlugin;
import io.tidemark.entities.journal.Stores;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import scala.jdk.javaapi.CollectionConverters;
import scala.jdk.javaapi.OptionConverters;

/** Any journal and snapshot store of Akka, through the messages that persistent actors send. */
final class PluginCalls {
  private static final Duration TIMEOUT = Duration.ofMinutes(2);

  /**
   * @param highest the entity's highest sequence number
   */
  record Page(List<PersistentRepr> events, long highest) {}

  private final ActorSystem<?> system;
  private final String journalId;
  private final ActorRef journal;
  private final ActorRef snapshots;

  PluginCalls(ActorSystem<?> system, String journalId, String snapshotStoreId) {
    this.system = system;
    this.journalId = journalId;
    this.journal = Persistence.get(system).journalFor(journalId, ConfigFactory.empty());
    this.snapshots =
        Persistence.get(system).snapshotStoreFor(snapshotStoreId, ConfigFactory.empty());
  }

  CompletionStage<Page> read(String id, long from, long to, long max) {
    return call(
            id,
            journal,
            self -> new JournalProtocol.ReplayMessages(from, to, max, id, self),
            JournalProtocol.RecoverySuccess.class,
            1)
        .thenApply(
            replies -> {
              var end = (JournalProtocol.RecoverySuccess) replies.remove(replies.size() - 1);
              return new Page(
                  replies.stream()
                      .map(it -> ((JournalProtocol.ReplayedMessage) it).persistent())
                      .toList(),
                  end.highestSequenceNr());
            });
  }

  /**
   * Writes events with consecutive numbers.
   *
   * @param highest the journal's highest number, which may be lower than the one before the events
   */
  CompletionStage<?> write(String id, long highest, List<PersistentRepr> events) {
    List<PersistentEnvelope> writes =
        events.stream().<PersistentEnvelope>map(AtomicWrite::apply).toList();
    long before = events.get(0).sequenceNr() - 1;
    // Only this journal insists on numbers without gaps.
    CompletionStage<?> skipped =
        before > highest && journalId.equals(JournalPlugin.ID)
            ? Stores.of(system)
                .call(it -> it.events().append(id, highest, List.of(it.events().skipTo(before))))
            : CompletableFuture.completedFuture(Done.getInstance());
    return skipped.thenCompose(
        done ->
            call(
                id,
                journal,
                self ->
                    new JournalProtocol.WriteMessages(
                        CollectionConverters.asScala(writes).toList(), self, 0),
                JournalProtocol.WriteMessageSuccess.class,
                events.size()));
  }

  CompletionStage<?> delete(String id, long to) {
    return call(
        id,
        journal,
        self -> new JournalProtocol.DeleteMessagesTo(id, to, self),
        DeleteMessagesSuccess.class,
        1);
  }

  CompletionStage<Optional<SelectedSnapshot>> latestSnapshot(String id) {
    var load =
        new SnapshotProtocol.LoadSnapshot(id, SnapshotSelectionCriteria.latest(), Long.MAX_VALUE);
    return call(id, snapshots, self -> load, SnapshotProtocol.LoadSnapshotResult.class, 1)
        .thenApply(
            it ->
                OptionConverters.toJava(
                    ((SnapshotProtocol.LoadSnapshotResult) it.get(0)).snapshot()));
  }

  CompletionStage<?> save(SelectedSnapshot it) {
    var save = new SnapshotProtocol.SaveSnapshot(it.metadata(), it.snapshot());
    return call(
        it.metadata().persistenceId(), snapshots, self -> save, SaveSnapshotSuccess.class, 1);
  }

  /** Collects the replies until so many of the last kind have come. */
  private CompletionStage<List<Object>> call(
      String id, ActorRef plugin, Function<ActorRef, Object> request, Class<?> last, int count) {
    CompletableFuture<List<Object>> result = new CompletableFuture<>();
    ActorRef replies =
        ((ExtendedActorSystem) system.classicSystem())
            .systemActorOf(
                Props.create(Replies.class, () -> new Replies(result, last, count)),
                "tidemark-migration-" + UUID.randomUUID());
    plugin.tell(request.apply(replies), replies);
    return result
        .orTimeout(TIMEOUT.toSeconds(), TimeUnit.SECONDS)
        .whenComplete((done, failure) -> replies.tell(akka.actor.PoisonPill.getInstance(), replies))
        .exceptionally(
            failure -> {
              throw new JournalException(
                  ErrorCode.UNKNOWN_SERVER_ERROR,
                  "Entity %s: %s has failed, so run the migration again: %s"
                      .formatted(id, plugin.path().name(), Failures.cause(failure)),
                  failure);
            });
  }

  private static final class Replies extends AbstractActor {
    private final CompletableFuture<List<Object>> result;
    private final Class<?> last;
    private final List<Object> replies = new ArrayList<>();
    private int missing;

    Replies(CompletableFuture<List<Object>> result, Class<?> last, int count) {
      this.result = result;
      this.last = last;
      this.missing = count;
    }

    @Override
    public Receive createReceive() {
      return receiveBuilder().matchAny(this::take).build();
    }

    private void take(Object reply) {
      if (last.isInstance(reply) || reply instanceof JournalProtocol.ReplayedMessage) {
        replies.add(reply);
        if (last.isInstance(reply) && --missing == 0) {
          result.complete(replies);
        }
      } else if (!(reply instanceof JournalProtocol.WriteMessagesSuccessful$)) {
        result.completeExceptionally(new IllegalStateException(reply.toString()));
      }
    }
  }
}
