package io.tidemark.entities;

import akka.actor.ActorRefWithCell;
import akka.actor.ExtendedActorSystem;
import akka.actor.Props;
import akka.actor.typed.ActorSystem;
import akka.actor.typed.javadsl.Receive;
import akka.persistence.AbstractPersistentActor;
import akka.persistence.RecoveryCompleted;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/** Recovers the events 0, 1, 2… more slowly than a journal reads them, and watches its mailbox. */
final class SlowReader extends AbstractPersistentActor {
  /**
   * @param events how many came in order
   */
  record Result(int events, int longestQueue) {}

  private final String id;
  private final CompletableFuture<Result> result;
  private int events;
  private int longestQueue;

  private SlowReader(String id, CompletableFuture<Result> result) {
    this.id = id;
    this.result = result;
  }

  static Result recover(ActorSystem<?> system, String id) {
    CompletableFuture<Result> result = new CompletableFuture<>();
    ((ExtendedActorSystem) system.classicSystem())
        .systemActorOf(
            Props.create(SlowReader.class, () -> new SlowReader(id, result)), "slow-" + id);
    return SharedNode.result(result);
  }

  @Override
  public String persistenceId() {
    return id;
  }

  @Override
  public Receive createReceiveRecover() {
    return receiveBuilder()
        .match(Integer.class, this::recovered)
        .match(RecoveryCompleted.class, it -> result.complete(new Result(events, longestQueue)))
        .build();
  }

  private void recovered(int event) throws InterruptedException {
    events += event == events ? 1 : 0;
    if (event % 1_000 == 0) {
      TimeUnit.MILLISECONDS.sleep(30);
      int queued = ((ActorRefWithCell) getSelf()).underlying().numberOfMessages();
      longestQueue = Math.max(longestQueue, queued);
    }
  }

  @Override
  public Receive createReceive() {
    return receiveBuilder().build();
  }
}
