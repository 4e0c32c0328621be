package io.tidemark.cluster.internal.node;

import akka.Done;
import akka.actor.CoordinatedShutdown;
import akka.actor.typed.ActorSystem;
import akka.cluster.Cluster;
import akka.cluster.Member;
import akka.cluster.MemberStatus;
import io.tidemark.cluster.internal.DowningCheck;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;

/**
 * Sends the application's entities and singletons their stop messages when their handover is
 * blocked. Akka sends these messages only as a part of the handover, which waits for every member,
 * and for a while even for a removed one. The shutdown phases would time out, and the actors would
 * be terminated without notice.
 *
 * <p>Without a downing provider, nobody would remove a dead member, so this node could never
 * complete its leave, and would become another dead member. It downs itself instead, after it has
 * stopped its singletons.
 *
 * <p>Invariant: while all members respond, the handover of singletons is left to Akka. That matters
 * because the successor of a singleton that was not handed over waits for Akka's removal margin.
 *
 * @param isGraceful returns whether this node is still a healthy member of the Akka cluster
 */
record BlockedHandover(ActorSystem<?> system, BooleanSupplier isGraceful) {
  private static final String SHARDS_PHASE =
      CoordinatedShutdown.PhaseClusterShardingShutdownRegion();
  private static final String SINGLETONS_PHASE = CoordinatedShutdown.PhaseClusterExiting();

  /** The time in which the shard coordinators can answer Akka's own tasks of that phase. */
  private static final long COORDINATOR_STOP_MILLIS = 1_000;

  /** Returns whether Akka would wait for one of these dead members, because it has not exited. */
  static boolean isCausedBy(List<Member> deadMembers) {
    return deadMembers.stream().anyMatch(it -> !it.status().equals(MemberStatus.exiting()));
  }

  void addShutdownTasks() {
    addTask(SHARDS_PHASE, this::watchShards);
    addTask(SINGLETONS_PHASE, this::watchSingletons);
  }

  /** Call this when the shard regions begin to shut down, which also starts their own timeout. */
  void watchShards() {
    stepInLater(SHARDS_PHASE, new LocalEntities(system)::stopShards);
  }

  private void watchSingletons() {
    LocalEntities entities = new LocalEntities(system);
    if (DowningCheck.isConfigured(system.settings().config())) {
      stepInLater(SINGLETONS_PHASE, () -> runIfMemberIsDead(entities::stopSingletons));
      return;
    }
    Cluster cluster = Cluster.get(system);
    Runnable leaveAlone =
        () ->
            entities
                .stopSingletons()
                .thenRun(() -> cluster.down(cluster.selfAddress()))
                .thenRunAsync(entities::stopCoordinators, after(COORDINATOR_STOP_MILLIS));
    // Akka also completes no leave while a running member is unreachable for another one.
    Set<Member> unreachable = cluster.state().getUnreachable();
    if (isCausedBy(
        new MemberLookup(system).others().stream().filter(unreachable::contains).toList())) {
      leaveAlone.run();
    } else {
      runIfMemberIsDead(leaveAlone);
    }
  }

  private void addTask(String phase, Runnable watch) {
    CoordinatedShutdown.get(system)
        .addTask(
            phase,
            "tidemark-watch-handover",
            () -> {
              watch.run();
              return CompletableFuture.completedFuture(Done.done());
            });
  }

  /**
   * Steps in after a third of the phase's timeout. Until then, a dead member may still be removed,
   * which lets the handover proceed. Akka's own tasks keep the phase open while the actors stop.
   */
  private void stepInLater(String phase, Runnable stopActors) {
    long delayMillis = CoordinatedShutdown.get(system).timeout(phase).toMillis() / 3;
    after(delayMillis)
        .execute(
            () -> {
              if (isGraceful.getAsBoolean()) {
                stopActors.run();
              }
            });
  }

  private static Executor after(long delayMillis) {
    return CompletableFuture.delayedExecutor(delayMillis, TimeUnit.MILLISECONDS, Runnable::run);
  }

  private void runIfMemberIsDead(Runnable stopActors) {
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
