package io.tidemark.entities;

import akka.actor.ActorRef;
import akka.actor.ExtendedActorSystem;
import akka.actor.Props;
import akka.actor.typed.ActorSystem;
import akka.actor.typed.javadsl.Receive;
import akka.pattern.Patterns;
import akka.persistence.AbstractPersistentActor;
import akka.persistence.DeleteMessagesSuccess;
import akka.persistence.SaveSnapshotFailure;
import akka.persistence.SaveSnapshotSuccess;
import akka.persistence.SnapshotOffer;
import akka.persistence.journal.EventAdapter;
import akka.persistence.journal.EventSeq;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/** A classic persistent actor that stores whatever it is given, and the way to call it. */
public record Notebook(ActorRef actor, CompletionStage<Throwable> recoveryFailure) {
  private record Write(List<Object> events) {}

  private record Save(Object snapshot) {}

  private record Delete(long to) {}

  /** Deletes all events, and writes without waiting for that. The deletion answers. */
  record Reset(Object event) {}

  /** Stores a Long as it is, and reads it back as two strings. */
  public static final class Twice implements EventAdapter {
    static final long UNREADABLE = Long.MIN_VALUE;

    @Override
    public String manifest(Object event) {
      return "v2";
    }

    @Override
    public Object toJournal(Object event) {
      return event;
    }

    @Override
    public EventSeq fromJournal(Object event, String manifest) {
      if (event.equals(UNREADABLE)) {
        throw new NoClassDefFoundError("Removed");
      }
      return EventSeq.create(manifest + ":" + event + "a", manifest + ":" + event + "b");
    }
  }

  static Notebook of(String id) {
    return of(SharedNode.system, id, "", "");
  }

  public static Notebook of(ActorSystem<?> system, String id, String journal, String snapshots) {
    CompletableFuture<Throwable> failure = new CompletableFuture<>();
    return new Notebook(
        ((ExtendedActorSystem) system.classicSystem())
            .systemActorOf(
                Props.create(Pages.class, () -> new Pages(id, journal, snapshots, failure)),
                "notebook-" + UUID.randomUUID()),
        failure);
  }

  /** One atomic write. */
  public CompletionStage<Object> writeAsync(Object... events) {
    return ask(new Write(List.of(events)));
  }

  public Notebook write(Object... events) {
    SharedNode.result(writeAsync(events));
    return this;
  }

  public Notebook storeSnapshot(Object snapshot) {
    SharedNode.result(storeSnapshotAsync(snapshot));
    return this;
  }

  CompletionStage<Object> storeSnapshotAsync(Object snapshot) {
    return ask(new Save(snapshot));
  }

  public Notebook deleteEventsTo(long to) {
    SharedNode.result(ask(new Delete(to)));
    return this;
  }

  /** The snapshot and the events that it has recovered. */
  public List<?> recovered() {
    return (List<?>) SharedNode.result(ask("recovered"));
  }

  CompletionStage<Object> ask(Object command) {
    return Patterns.ask(actor, command, Duration.ofSeconds(80));
  }

  private static final class Pages extends AbstractPersistentActor {
    private final String id;
    private final String journal;
    private final String snapshots;
    private final List<Object> recovered = new ArrayList<>();
    private final CompletableFuture<Throwable> failure;
    private ActorRef caller;

    Pages(String id, String journal, String snapshots, CompletableFuture<Throwable> failure) {
      this.failure = failure;
      this.id = id;
      this.journal = journal;
      this.snapshots = snapshots;
    }

    @Override
    public String persistenceId() {
      return id;
    }

    @Override
    public String journalPluginId() {
      return journal;
    }

    @Override
    public String snapshotPluginId() {
      return snapshots;
    }

    @Override
    public Receive createReceiveRecover() {
      return receiveBuilder()
          .match(akka.persistence.RecoveryCompleted.class, it -> {})
          .match(SnapshotOffer.class, it -> recovered.add(it.snapshot()))
          .matchAny(recovered::add)
          .build();
    }

    @Override
    public Receive createReceive() {
      return receiveBuilder()
          .match(Write.class, this::write)
          .match(Save.class, it -> later(() -> saveSnapshot(it.snapshot())))
          .match(Delete.class, it -> later(() -> deleteMessages(it.to())))
          .match(
              Reset.class,
              it -> {
                later(() -> deleteMessages(Long.MAX_VALUE));
                persist(it.event(), event -> {});
              })
          .match(SaveSnapshotSuccess.class, this::reply)
          .match(SaveSnapshotFailure.class, it -> fail(it.cause()))
          .match(DeleteMessagesSuccess.class, this::reply)
          .matchEquals("recovered", it -> getSender().tell(recovered, getSelf()))
          .build();
    }

    private void write(Write write) {
      later(() -> persistAll(write.events(), event -> {}));
      defer("written", it -> reply(it));
    }

    private void later(Runnable work) {
      caller = getSender();
      work.run();
    }

    private void reply(Object result) {
      if (caller != null) {
        caller.tell(result, getSelf());
      }
      caller = null;
    }

    private void fail(Throwable cause) {
      reply(new akka.actor.Status.Failure(cause));
    }

    @Override
    public void onRecoveryFailure(Throwable cause, scala.Option<Object> event) {
      super.onRecoveryFailure(cause, event);
      failure.complete(cause);
    }

    @Override
    public void onPersistFailure(Throwable cause, Object event, long sequenceNr) {
      fail(cause);
    }

    @Override
    public void onPersistRejected(Throwable cause, Object event, long sequenceNr) {
      fail(cause);
    }
  }
}
