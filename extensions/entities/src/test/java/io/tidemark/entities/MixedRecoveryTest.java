package io.tidemark.entities;

import static io.tidemark.entities.SharedNode.result;
import static io.tidemark.entities.SharedNode.system;
import static org.junit.jupiter.api.Assertions.assertEquals;

import akka.actor.typed.Props;
import akka.actor.typed.SupervisorStrategy;
import akka.persistence.journal.EventSeq;
import akka.persistence.journal.ReadEventAdapter;
import akka.persistence.typed.PersistenceId;
import akka.persistence.typed.RecoveryCompleted;
import akka.persistence.typed.SnapshotAdapter;
import akka.persistence.typed.javadsl.CommandHandler;
import akka.persistence.typed.javadsl.EventHandler;
import akka.persistence.typed.javadsl.EventSourcedBehavior;
import akka.persistence.typed.javadsl.SignalHandler;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/** A recovery must not combine a snapshot and events from different attempts or points in time. */
@ExtendWith(SharedNode.class)
class MixedRecoveryTest {
  private static final CompletableFuture<Void> FIRST_WAITS = new CompletableFuture<>();
  private static final CompletableFuture<Void> SECOND_WAITS = new CompletableFuture<>();
  private static final CompletableFuture<Void> FIRST_HAS_SENT = new CompletableFuture<>();

  /** Lets the first replay of "true, false" continue only in the middle of the second one. */
  public static final class Interleaving implements ReadEventAdapter {
    @Override
    public EventSeq fromJournal(Object event, String manifest) {
      if (event.equals(false)) {
        FIRST_HAS_SENT.complete(null);
        return EventSeq.empty();
      }
      if (FIRST_WAITS.complete(null)) {
        result(SECOND_WAITS);
        return EventSeq.single("stale");
      }
      SECOND_WAITS.complete(null);
      result(FIRST_HAS_SENT);
      return EventSeq.single("b");
    }
  }

  /** Its state is the text of its events. It runs the action at its first snapshot or event. */
  private static final class Text extends EventSourcedBehavior<Void, String, String> {
    private static final Duration BACKOFF = Duration.ofMillis(10);

    private final CompletableFuture<String> recovered = new CompletableFuture<>();
    private final AtomicBoolean hasRun = new AtomicBoolean();
    private final Runnable action;

    Text(String id, Runnable action) {
      super(
          PersistenceId.ofUniqueId(id), SupervisorStrategy.restartWithBackoff(BACKOFF, BACKOFF, 0));
      this.action = action;
    }

    String recover() {
      system.systemActorOf(
          this,
          persistenceId().id(),
          Props.empty().withDispatcherFromConfig("tidemark.entity-dispatcher"));
      return result(recovered);
    }

    private String read(Object stored) {
      if (!hasRun.getAndSet(true)) {
        action.run();
      }
      return (String) stored;
    }

    @Override
    public String emptyState() {
      return "";
    }

    @Override
    public CommandHandler<Void, String, String> commandHandler() {
      return (state, command) -> Effect().none();
    }

    @Override
    public EventHandler<String, String> eventHandler() {
      return (state, event) -> state + read(event);
    }

    @Override
    public SnapshotAdapter<String> snapshotAdapter() {
      return new SnapshotAdapter<>() {
        @Override
        public Object toJournal(String state) {
          return state;
        }

        @Override
        public String fromJournal(Object stored) {
          return read(stored);
        }
      };
    }

    @Override
    public SignalHandler<String> signalHandler() {
      return newSignalHandlerBuilder()
          .onSignal(RecoveryCompleted.instance(), recovered::complete)
          .build();
    }
  }

  @Test
  void a_restarted_entity_receives_no_stale_events_from_its_failed_recovery() {
    Notebook.of("restarted").write("a", true, false);
    Runnable fails =
        () -> {
          result(FIRST_WAITS);
          throw new IllegalStateException("planted");
        };

    assertEquals("ab", new Text("restarted", fails).recover());
  }

  @Test
  void
      a_recovery_loses_no_events_when_another_instance_saves_a_snapshot_and_deletes_events_concurrently() {
    Notebook other = Notebook.of("overtaken").write("a").storeSnapshot("a").write("b");

    assertEquals(
        "abc",
        new Text("overtaken", () -> other.storeSnapshot("ab").deleteEventsTo(2).write("c"))
            .recover());
  }
}
