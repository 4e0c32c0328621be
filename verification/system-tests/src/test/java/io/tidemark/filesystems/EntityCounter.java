package io.tidemark.filesystems;

import akka.actor.typed.ActorRef;
import akka.actor.typed.ActorSystem;
import akka.actor.typed.Props;
import akka.actor.typed.javadsl.AskPattern;
import akka.persistence.typed.PersistenceId;
import akka.persistence.typed.javadsl.CommandHandler;
import akka.persistence.typed.javadsl.EventHandler;
import akka.persistence.typed.javadsl.EventSourcedBehavior;
import io.tidemark.machines.Effect;
import io.tidemark.testkit.TidemarkTestKit;
import io.tidemark.testkit.internal.nodes.ConditionPoller;
import io.tidemark.testkit.internal.nodes.InProcessNodes;
import java.util.UUID;
import java.util.concurrent.CompletionStage;
import java.util.function.LongPredicate;
import java.util.function.Supplier;

/** Increments a counter that is a persistent actor on the replicated journal. */
record EntityCounter(int id) implements NumberWriter {
  private static final int EVENTS_BETWEEN_SNAPSHOTS = 60;

  private sealed interface Request {}

  private record Increment(ActorRef<Long> replyTo) implements Request {}

  private record GetCountAndStop(ActorRef<Long> replyTo) implements Request {}

  /** Persists the events 1, 2, 3 and so on, and fails to recover from any other history. */
  private static final class Counter extends EventSourcedBehavior<Request, Long, Long> {
    Counter(int id) {
      super(PersistenceId.of("Counter", String.valueOf(id)));
    }

    @Override
    public Long emptyState() {
      return 0L;
    }

    @Override
    public CommandHandler<Request, Long, Long> commandHandler() {
      return newCommandHandlerBuilder()
          .forAnyState()
          .onCommand(
              Increment.class,
              (count, request) ->
                  Effect().persist(count + 1).thenReply(request.replyTo(), next -> next))
          .onCommand(
              GetCountAndStop.class,
              request -> Effect().stop().thenReply(request.replyTo(), count -> count))
          .build();
    }

    @Override
    public EventHandler<Long, Long> eventHandler() {
      return (count, event) -> {
        if (event != count + 1) {
          throw new IllegalStateException("Event %s follows event %s".formatted(event, count));
        }
        return event;
      };
    }

    @Override
    public boolean shouldSnapshot(Long count, Long event, long sequenceNr) {
      return count % EVENTS_BETWEEN_SNAPSHOTS == 0;
    }
  }

  @Override
  public String name() {
    return "entity " + id;
  }

  @Override
  public Supplier<CompletionStage<Long>> connect(ActorSystem<Void> node) {
    ActorRef<Request> counter = spawn(node);
    return () -> AskPattern.ask(counter, Increment::new, ConditionPoller.TIMEOUT, node.scheduler());
  }

  @Override
  public LongPredicate readBack(TidemarkTestKit cluster) {
    cluster.awaitInSync("__journal");
    ActorSystem<Void> node = cluster.node(1);
    CompletionStage<Long> reply =
        AskPattern.ask(
            spawn(node), GetCountAndStop::new, ConditionPoller.TIMEOUT, node.scheduler());
    long count = InProcessNodes.await(reply);
    return number -> number <= count;
  }

  private ActorRef<Request> spawn(ActorSystem<Void> node) {
    return node.systemActorOf(new Counter(id), "counter-" + UUID.randomUUID(), Props.empty());
  }
}
