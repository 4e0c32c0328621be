package io.tidemark.client.internal;

import akka.Done;
import akka.actor.typed.ActorRef;
import akka.actor.typed.ActorSystem;
import akka.actor.typed.Behavior;
import akka.actor.typed.PostStop;
import akka.actor.typed.Props;
import akka.actor.typed.javadsl.ActorContext;
import akka.actor.typed.javadsl.Behaviors;
import io.tidemark.internal.dispatch.ApplicationDispatcher;
import io.tidemark.internal.dispatch.ElasticThreadPool;
import io.tidemark.internal.dispatch.Uninterruptibly;
import io.tidemark.internal.supervision.ActorFailurePolicy;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Lets code outside of an actor start Tidemark's internal actors, such as those behind consumers,
 * partition readers and locks, as children of one parent actor. This class is thread-safe.
 *
 * <p>The request to the parent has no timeout, because a long garbage collection pause would then
 * fail a healthy consumer. Spawning fails only when the actor system terminates, or after {@link
 * #stop}.
 */
public final class ActorSpawner {
  private sealed interface Command {}

  private record Stop() implements Command {}

  private record Spawn<T>(Behavior<T> behavior, Props props, CompletableFuture<ActorRef<T>> started)
      implements Command {
    void spawnIn(ActorContext<?> context) {
      started.complete(context.spawnAnonymous(behavior, props));
    }
  }

  private final String systemName;
  private final Props props;
  private final ElasticThreadPool.TaskQueue completionQueue;
  private final ActorRef<Command> parent;
  private final Set<CompletableFuture<?>> pendingSpawns = ConcurrentHashMap.newKeySet();
  private final CompletableFuture<Done> terminated = new CompletableFuture<>();

  public ActorSpawner(ActorSystem<?> system, String name) {
    this(system, name, Props.empty());
  }

  /**
   * Starts the parent actor as a system actor with the given name.
   *
   * @param props the default props of the spawned actors
   */
  public ActorSpawner(ActorSystem<?> system, String name, Props props) {
    this.systemName = system.name();
    this.props = props;
    this.completionQueue = ApplicationDispatcher.pool(system).newLane();
    Behavior<Command> behavior =
        Behaviors.receive(
            (context, command) -> {
              if (command instanceof Spawn<?> spawn) {
                spawn.spawnIn(context);
                return Behaviors.same();
              }
              return Behaviors.stopped();
            },
            (context, signal) -> {
              if (signal instanceof PostStop) {
                terminated.complete(Done.getInstance());
                pendingSpawns.forEach(this::failAsStopped);
              }
              return Behaviors.same();
            });
    this.parent =
        system.systemActorOf(ActorFailurePolicy.FAIL_NODE.supervise(behavior), name, Props.empty());
  }

  public <T> CompletionStage<ActorRef<T>> spawn(Behavior<T> behavior) {
    return spawn(behavior, props);
  }

  @SuppressWarnings("CollectionUndefinedEquality") // Futures are compared by identity.
  public <T> CompletionStage<ActorRef<T>> spawn(Behavior<T> behavior, Props actorProps) {
    CompletableFuture<ActorRef<T>> started = new CompletableFuture<>();
    pendingSpawns.add(started);
    started.whenComplete((actor, failure) -> pendingSpawns.remove(started));
    if (terminated.isDone()) {
      failAsStopped(started);
    } else {
      Uninterruptibly.tell(parent, new Spawn<>(behavior, actorProps, started));
    }
    // On another thread, because the application's code must not block the parent.
    return completionQueue.deliver(started.copy());
  }

  /** Stops all spawned actors, and completes when they have terminated. */
  public CompletionStage<Done> stop() {
    Uninterruptibly.tell(parent, new Stop());
    return completionQueue.deliver(terminated.copy());
  }

  private void failAsStopped(CompletableFuture<?> spawnResult) {
    spawnResult.completeExceptionally(
        new IllegalStateException(
            "actor system '%s' is terminated or shutting down, or the client was stopped"
                .formatted(systemName)));
  }
}
