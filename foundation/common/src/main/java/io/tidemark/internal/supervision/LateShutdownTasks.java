package io.tidemark.internal.supervision;

import akka.Done;
import akka.actor.AbstractExtensionId;
import akka.actor.ClassicActorSystemProvider;
import akka.actor.CoordinatedShutdown;
import akka.actor.ExtendedActorSystem;
import akka.actor.Extension;
import io.tidemark.internal.extension.ExtensionIds;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;

/**
 * Closes what the application uses, such as producers and locks, late in a graceful shutdown. This
 * class is thread-safe.
 *
 * <p>Sharded entities and singletons still receive messages long after Akka's phase {@code
 * service-stop}, so the tasks normally run in the phase {@code cluster-exiting-done}. If the
 * cluster will no longer be available by then, the node stops the entities and singletons itself,
 * and runs the tasks earlier.
 *
 * <p>Invariant: each task runs at most once, and only after this node's entities and singletons
 * have stopped or Akka has given up waiting for them.
 */
public final class LateShutdownTasks implements Extension {
  /**
   * The maximum time to wait for the tasks, which cannot succeed if most nodes have already
   * stopped.
   */
  private static final Duration MAX_WAIT = Duration.ofSeconds(3);

  private static final AbstractExtensionId<LateShutdownTasks> ID =
      ExtensionIds.classic(LateShutdownTasks::createExtension);

  private static LateShutdownTasks createExtension(ExtendedActorSystem system) {
    LateShutdownTasks tasks = new LateShutdownTasks();
    CoordinatedShutdown.get(system)
        .addTask(CoordinatedShutdown.PhaseClusterExitingDone(), "tidemark-close", tasks::run);
    return tasks;
  }

  private final Set<Supplier<CompletionStage<Done>>> tasks = ConcurrentHashMap.newKeySet();

  private LateShutdownTasks() {}

  public static LateShutdownTasks get(ClassicActorSystemProvider system) {
    return ID.get(system);
  }

  /** Adds a task, and returns an action that removes it again. */
  public Runnable add(Supplier<CompletionStage<Done>> task) {
    tasks.add(task);
    return () -> tasks.remove(task);
  }

  /** Runs the tasks that have not run yet. The stage never fails, and takes at most 3 seconds. */
  public CompletionStage<Done> run() {
    List<CompletableFuture<Done>> started = new ArrayList<>();
    for (Supplier<CompletionStage<Done>> task : List.copyOf(tasks)) {
      // Of two concurrent calls, only one removes the task.
      if (tasks.remove(task)) {
        started.add(task.get().toCompletableFuture());
      }
    }
    return CompletableFuture.allOf(started.toArray(CompletableFuture<?>[]::new))
        .orTimeout(MAX_WAIT.toMillis(), TimeUnit.MILLISECONDS)
        .handle((all, failure) -> Done.done());
  }
}
