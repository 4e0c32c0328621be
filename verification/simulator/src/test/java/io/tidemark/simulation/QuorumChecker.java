package io.tidemark.simulation;

import static io.tidemark.simulation.engine.ClusterInvariant.NO_SECOND_QUORUM;
import static io.tidemark.simulation.engine.ClusterInvariant.QUORUM_IS_SAFE;

import io.tidemark.internal.format.Voter;
import io.tidemark.internal.log.LogEvent.LogTruncated;
import io.tidemark.internal.log.LogEvent.VotersRecorded;
import io.tidemark.internal.log.QuorumLogSnapshot;
import io.tidemark.internal.metadata.MetadataImage;
import io.tidemark.internal.quorum.model.QuorumEffect;
import io.tidemark.internal.replication.ReplicaEffect;
import io.tidemark.simulation.engine.InvariantViolation;
import io.tidemark.simulation.model.SimulatedBatch;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;

/**
 * Checks the safety of the controller quorum in a simulation: each epoch has one leader, a record
 * is committed only when a majority has flushed it, no committed record is lost, and voters change
 * one at a time. It also computes the committed metadata that the other checks use.
 *
 * <p>When an operator rebuilds the quorum from one surviving node (a forced recovery), a new
 * instance takes over from that node's log. The old instance keeps checking nodes that still have
 * the old log.
 */
final class QuorumChecker {
  private final InvariantChecker invariants;
  private final Simulation sim;
  private final LogOracle oracle = new LogOracle();
  private final Map<UUID, SimulatedLog> disks;
  private final Map<Integer, UUID> leaders = new HashMap<>();
  private final List<MetadataImage> images = new ArrayList<>();
  private final Set<List<Voter>> voterSets;
  private MetadataImage first = MetadataImage.EMPTY;

  /** The checker of the quorum before a forced recovery; null if there was none. */
  private QuorumChecker older;

  private boolean isReplaced;

  QuorumChecker(Simulation sim, InvariantChecker invariants) {
    this(sim, invariants, new HashMap<>(), new HashSet<>());
  }

  private QuorumChecker(
      Simulation sim,
      InvariantChecker invariants,
      Map<UUID, SimulatedLog> disks,
      Set<List<Voter>> voterSets) {
    this.sim = sim;
    this.invariants = invariants;
    this.disks = disks;
    this.voterSets = voterSets;
  }

  /**
   * Returns the checker for the quorum after a forced recovery, which begins with the survivor's
   * log.
   */
  QuorumChecker afterForcedRecovery(SimulatedLog log, MetadataImage image) {
    QuorumChecker next = new QuorumChecker(sim, invariants, disks, voterSets);
    isReplaced = true;
    voterSets.add(log.state().voters());
    next.older = this;
    next.first = image;
    next.oracle.restart(log);
    return next;
  }

  /**
   * Returns the checker of the quorum that wrote the node's log, before or after a forced recovery.
   */
  QuorumChecker of(SimulatedNode node) {
    return older != null && node.metadata().state().startOffset() < first.nextOffset()
        ? older
        : this;
  }

  /**
   * Registers a disk. Wiped disks stay registered, because their earlier acknowledgements still
   * count.
   */
  void registerDisk(UUID directory, SimulatedLog metadata) {
    disks.put(directory, metadata);
  }

  /** Returns the offset after the last committed metadata record. */
  long end() {
    return oracle.end();
  }

  void checkEffect(SimulatedQuorumMember member, QuorumEffect effect) {
    if (effect instanceof QuorumEffect.Fatal fatal) {
      throw violation(member, "stopped: " + fatal.message());
    } else if (effect instanceof QuorumEffect.SnapshotLoaded loaded) {
      checkSnapshotIsCommitted(member, loaded.snapshot());
    } else if (effect instanceof QuorumEffect.RecordsRead read) {
      sim.coverage.count("metadata-read-without-disk");
      if (read.endOffset() > oracle.end()) {
        throw violation(
            member, "reads up to %s, committed is %s".formatted(read.endOffset(), oracle.end()));
      }
    } else if (effect instanceof QuorumEffect.SnapshotRead read) {
      sim.coverage.count("snapshot-read-without-disk");
      if (!sim.metadata.isSnapshotOf(
          imageAt(member, read.snapshot().endOffset()), read.snapshot())) {
        throw violation(member, "reads other metadata than was committed: " + read.snapshot());
      }
    } else if (effect instanceof QuorumEffect.VotersAppended) {
      checkSingleVoterChange(member, member.core().voters());
    } else if (effect instanceof QuorumEffect.HighWatermarkMoved moved) {
      checkHighWatermark(member, moved.highWatermark());
    } else if (effect instanceof QuorumEffect.BecameLeader led) {
      SimulatedLog log = member.node.metadata();
      long before = oracle.endBefore(led.epoch());
      if (log.state().endOffset() < before) {
        throw violation(
            member, "leads epoch %s without all that older ones committed".formatted(led.epoch()));
      }
      oracle.verify(log, before, QUORUM_IS_SAFE, member.node);
    } else if (effect instanceof QuorumEffect.Replicate replicate
        && replicate.effect() instanceof ReplicaEffect.Persist persist) {
      if (persist.event() instanceof VotersRecorded recorded) {
        checkKnownVoters(member, recorded.voters());
      } else if (persist.event() instanceof LogTruncated truncation
          && truncation.endOffset() < member.seenHighWatermark) {
        throw violation(
            member, "truncates to " + truncation.endOffset() + ", below its high watermark");
      }
    }
  }

  void checkStep(SimulatedQuorumMember member) {
    int epoch = member.core().epoch();
    if (epoch < member.seenEpoch) {
      throw violation(member, "went back to epoch " + epoch);
    }
    if (epoch != member.seenEpoch) {
      sim.trace.mix(epoch << 8 | member.node.id);
    }
    member.seenEpoch = epoch;
    oracle.checkLogMatching(member.node.metadata(), member.node);
    if (member.core().leaderId() == member.node.id) {
      UUID before = leaders.putIfAbsent(epoch, member.member.directoryId());
      if (before != null && !before.equals(member.member.directoryId())) {
        throw violation(member, "leads epoch " + epoch + " as a second one");
      }
    }
  }

  /**
   * Checks that a member stores only the initial set of voters, or a set that a leader has
   * appended.
   */
  private void checkKnownVoters(SimulatedQuorumMember member, List<Voter> recorded) {
    if (!voterSets.isEmpty() && !voterSets.contains(recorded)) {
      throw violation(member, "records voters that never were: " + recorded);
    }
    voterSets.add(recorded);
  }

  /** Checks that only one voter changes, which guarantees that old and new majorities overlap. */
  private void checkSingleVoterChange(SimulatedQuorumMember member, List<Voter> next) {
    boolean one =
        voterSets.stream()
            .anyMatch(
                before ->
                    Math.abs(before.size() - next.size()) == 1
                        && (before.containsAll(next) || next.containsAll(before)));
    if (!one) {
      throw violation(member, "changes more than one voter, to " + next);
    }
    voterSets.add(next);
  }

  private void checkSnapshotIsCommitted(SimulatedQuorumMember member, QuorumLogSnapshot snapshot) {
    long end = snapshot.endOffset();
    if (end < member.seenHighWatermark || end > oracle.end()) {
      throw violation(member, "loads a %s, committed is %s".formatted(snapshot, oracle.end()));
    }
    if (!sim.metadata.isSnapshotOf(imageAt(member, end), snapshot)) {
      throw violation(member, "loads other metadata than was committed: " + snapshot);
    }
    member.seenHighWatermark = end;
  }

  private void checkHighWatermark(SimulatedQuorumMember member, long highWatermark) {
    if (highWatermark < member.seenHighWatermark) {
      throw violation(member, "its high watermark went back to " + highWatermark);
    }
    member.seenHighWatermark = highWatermark;
    int known = oracle.committed().size();
    if (highWatermark > oracle.end()) {
      // A new leader commits a record of its epoch before it announces its leadership.
      if (isReplaced) {
        throw new InvariantViolation(
            NO_SECOND_QUORUM, member.node + " leads a second quorum after a forced recovery");
      }
      oracle.commit(member.node.metadata(), highWatermark);
    }
    for (int i = known; i < oracle.committed().size(); i++) {
      SimulatedBatch batch = oracle.committed().get(i);
      checkFlushedByMajority(member, batch);
      MetadataImage before = images.isEmpty() ? first : images.get(i - 1);
      MetadataImage after = sim.metadata.apply(before, batch.batch());
      images.add(after);
      invariants.checkCommittedMetadata(after);
    }
    oracle.verify(member.node.metadata(), highWatermark, QUORUM_IS_SAFE, member.node);
  }

  private void checkFlushedByMajority(SimulatedQuorumMember member, SimulatedBatch batch) {
    List<Voter> voters = member.core().voters();
    long holders =
        voters.stream().filter(voter -> disks.get(voter.directoryId()).holdsFlushed(batch)).count();
    if (holders <= voters.size() / 2) {
      throw violation(member, "calls %s committed, which %s voters have".formatted(batch, holders));
    }
  }

  /**
   * Returns the committed metadata below the high watermark, which is computed once for all nodes.
   */
  MetadataImage imageAt(SimulatedQuorumMember member, long highWatermark) {
    int low = 0;
    int high = oracle.committed().size();
    while (low < high) {
      int middle = (low + high) >>> 1;
      if (oracle.committed().get(middle).end() <= highWatermark) {
        low = middle + 1;
      } else {
        high = middle;
      }
    }
    return low == 0 ? first : images.get(low - 1);
  }

  private static InvariantViolation violation(SimulatedQuorumMember member, String what) {
    return new InvariantViolation(QUORUM_IS_SAFE, "member " + member.node.id + " " + what);
  }
}
