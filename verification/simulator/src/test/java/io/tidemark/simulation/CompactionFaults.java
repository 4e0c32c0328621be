package io.tidemark.simulation;

import static io.tidemark.simulation.SimulatedClients.ANY_LEADER_EPOCH;
import static io.tidemark.simulation.SimulatedNetwork.CLIENT_ENDPOINT;
import static io.tidemark.simulation.Simulation.MS;

import io.tidemark.internal.protocol.PartitionId;
import io.tidemark.internal.protocol.replica.CompactRequest;
import io.tidemark.simulation.engine.SeededRandom;
import io.tidemark.simulation.engine.VirtualTimeScheduler.Kind;
import java.util.List;

/**
 * Injects faults around the replication of a compacted log, which need a sequence of events that
 * random faults rarely produce.
 *
 * <p>Each fault first stalls all followers of a partition while the leader compacts its log, so
 * that the followers must copy the compacted log from its start. The leader then crashes during
 * that copy, compacts again, or is replaced in an unclean election.
 */
final class CompactionFaults {
  private final Simulation sim;
  private final FaultScheduler faults;

  /** The partition whose next copy meets a fault; null for none. */
  private PartitionId copied;

  private Runnable duringCopy;

  /** Fault injection continues until this time, so that the unclean election has time to happen. */
  long busyUntil;

  CompactionFaults(Simulation sim, FaultScheduler faults) {
    this.sim = sim;
    this.faults = faults;
  }

  /**
   * Crashes the leader when a follower has copied part of its log, so that an incomplete copy can
   * win the election.
   */
  boolean crashLeaderDuringCopy(SeededRandom salt) {
    return leaveFollowersBehind(
        salt,
        (id, leader) -> {
          copied = id;
          duringCopy =
              () -> {
                faults.crash(leader, /* losesPower= */ false, salt);
                faults.restartAfter(leader, 2_000 * MS);
              };
        });
  }

  /**
   * Makes the leader compact again while a follower copies its log, so that it removes tombstones
   * whose older values the follower already has.
   */
  boolean compactLeaderDuringCopy(SeededRandom salt) {
    return leaveFollowersBehind(
        salt,
        (id, leader) -> {
          copied = id;
          duringCopy =
              () -> {
                faults.partitions().stall(id, PartitionFaults.ALL_FOLLOWERS, 700 * MS);
                for (long ms = 200; ms < 700; ms += 200) {
                  sim.clients.after(
                      ms * MS,
                      "a pass during a copy",
                      () ->
                          sim.sendToReplica(
                              CLIENT_ENDPOINT,
                              leader.id,
                              new CompactRequest(id, ANY_LEADER_EPOCH),
                              response -> {}));
                }
              };
        });
  }

  void observeCopy(SimulatedReplica follower) {
    if (follower.partition.equals(copied) && !follower.log.state().isEmpty()) {
      copied = null;
      sim.scheduler.add(sim.now + 1, Kind.FAULT, 0, "a fault during a copy", duringCopy);
    }
  }

  /**
   * Isolates the leader until an unclean election has replaced it, so that it must truncate its
   * log. Its compaction pass either finishes first, or hangs until after the truncation.
   */
  boolean divergeCompactedLog(SeededRandom salt) {
    return leaveFollowersBehind(
        salt,
        (id, leader) -> {
          long isolationNanos = 1_200 * MS + salt.below(400 * MS);
          if (salt.happens(0.5)) {
            leader.compactorHangsUntil = sim.now + isolationNanos + 300 * MS;
          }
          faults.depose(leader, isolationNanos);
        });
  }

  private boolean leaveFollowersBehind(
      SeededRandom salt, java.util.function.BiConsumer<PartitionId, SimulatedNode> then) {
    List<PartitionId> possible = faults.partitions().uncleanElectionCandidates();
    if (possible.isEmpty() || busyUntil > 0) {
      return false;
    }
    PartitionId id = salt.oneOf(possible);
    SimulatedNode leader = sim.node(sim.invariants.image().partition(id).leader());
    long nanos = (2 * sim.topology.replication().lagTimeMaxMs() + 50) * MS;
    busyUntil = sim.now + nanos + 2_000 * MS;
    faults.partitions().stall(id, PartitionFaults.ALL_FOLLOWERS, nanos + 50 * MS);
    leader.after(
        nanos,
        Kind.FAULT,
        "a pass without followers",
        () -> {
          SimulatedReplica replica = sim.replicaAt(leader.id, id);
          if (replica != null && !faults.isHealed()) {
            replica.handleRequest(new CompactRequest(id, ANY_LEADER_EPOCH), response -> {});
            then.accept(id, leader);
          }
        });
    return true;
  }
}
