package io.tidemark.cluster.internal.node;

import akka.Done;
import akka.actor.CoordinatedShutdown;
import akka.actor.typed.ActorSystem;
import akka.cluster.Member;
import akka.cluster.MemberStatus;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;

/**
 * Sends the application's entities and singletons their stop messages when a dead member blocks
 * their handover. Akka sends these messages only as a part of the handover, which waits for every
 * member. The shutdown phases would time out, and the actors would be terminated without notice.
 *
 * <p>Invariant: while all members respond, the handover is left to Akka. That matters because the
 * successor of a singleton that was not handed over waits for Akka's removal margin.
 *
 * @param isGraceful returns whether this node is still a healthy member of the Akka cluster
 */
record BlockedHandover(ActorSystem<?> system, BooleanSupplier isGraceful) {

  /** Returns whether Akka would wait for one of these dead members, because it has not exited. */
  static boolean isCausedBy(List<Member> deadMembers) {
    return deadMembers.stream().anyMatch(it -> !it.status().equals(MemberStatus.exiting()));
  }

  void addShutdownTasks() {
    LocalEntities entities = new LocalEntities(system);
    watchPhase(CoordinatedShutdown.PhaseClusterShardingShutdownRegion(), entities::stopShards);
    watchPhase(CoordinatedShutdown.PhaseClusterExiting(), entities::stopSingletons);
  }

  /**
   * Checks the members after a third of the phase. Until then, a dead member may still be removed,
   * which lets the handover proceed. Akka's own tasks keep the phase open while the actors stop.
   */
  private void watchPhase(String phase, Runnable stopActors) {
    CoordinatedShutdown shutdown = CoordinatedShutdown.get(system);
    Executor delayed =
        CompletableFuture.delayedExecutor(
            shutdown.timeout(phase).toMillis() / 3, TimeUnit.MILLISECONDS, Runnable::run);
    shutdown.addTask(
        phase,
        "tidemark-watch-handover",
        () -> {
          delayed.execute(() -> stopIfBlocked(stopActors));
          return CompletableFuture.completedFuture(Done.done());
        });
  }

  private void stopIfBlocked(Runnable stopActors) {
    if (!isGraceful.getAsBoolean()) {
      return;
    }
    MemberLookup members = new MemberLookup(system);
    members
        .findSilent(members.others())
        .thenAccept(
            silentMembers -> {
              if (isCausedBy(silentMembers)) {
                stopActors.run();
              }
            });
  }
}
