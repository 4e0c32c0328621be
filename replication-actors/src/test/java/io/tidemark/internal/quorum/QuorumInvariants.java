package io.tidemark.internal.quorum;

import io.tidemark.internal.format.Voter;
import io.tidemark.internal.log.LogEvent.LogTruncated;
import io.tidemark.internal.log.LogEvent.VotersRecorded;
import io.tidemark.internal.quorum.QuorumSimulation.Node;
import io.tidemark.internal.quorum.model.QuorumEffect;
import io.tidemark.internal.replication.ReplicaEffect;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;

/**
 * Checks, with a view of all disks, that the controller quorum has at most one leader in each epoch
 * and never loses a committed record.
 */
public final class QuorumInvariants {
  private final QuorumSimulation simulation;
  private final Map<Integer, UUID> leaders = new HashMap<>();
  private final Map<Integer, Long> reportedHighWatermarks = new HashMap<>();
  private final Map<Integer, Integer> epochs = new HashMap<>();
  private final List<String> committed = new ArrayList<>();
  private final Set<List<Voter>> knownVoterSets = new HashSet<>();
  private List<Voter> voters = List.of();

  QuorumInvariants(QuorumSimulation simulation) {
    this.simulation = simulation;
  }

  List<Voter> voters() {
    return voters;
  }

  public int committedRecords() {
    return committed.size();
  }

  void restarted(Node node) {
    reportedHighWatermarks.remove(node.id);
    epochs.remove(node.id);
  }

  void check(Node node, List<QuorumEffect> effects) {
    for (QuorumEffect effect : effects) {
      if (effect instanceof QuorumEffect.Fatal fatal) {
        fail(node, "stopped: " + fatal.message());
      } else if (effect instanceof QuorumEffect.SnapshotLoaded loaded) {
        checkSnapshotIsCommitted(node, loaded.snapshot().endOffset());
      } else if (effect instanceof QuorumEffect.VotersAppended) {
        checkOneVoterChanged(node);
      } else if (effect instanceof QuorumEffect.HighWatermarkMoved moved) {
        checkHighWatermark(node, moved.highWatermark());
      } else if (effect instanceof QuorumEffect.BecameLeader led) {
        checkLeaderHasCommittedRecords(node, led.epoch());
      } else if (effect instanceof QuorumEffect.Replicate replicate
          && replicate.effect() instanceof ReplicaEffect.Persist persist) {
        if (persist.event() instanceof VotersRecorded recorded) {
          checkVotersAreKnown(node, recorded.voters());
        } else if (persist.event() instanceof LogTruncated truncation
            && truncation.endOffset() < reportedHighWatermarks.getOrDefault(node.id, 0L)) {
          fail(node, "truncates to " + truncation.endOffset() + ", below its high watermark");
        }
      }
    }
    checkEpochNeverDecreases(node);
    if (node.core.leaderId() == node.id) {
      UUID before = leaders.putIfAbsent(node.core.epoch(), node.member.directoryId());
      if (before != null && !before.equals(node.member.directoryId())) {
        fail(node, "leads epoch " + node.core.epoch() + " as a second one");
      }
    }
  }

  private void checkEpochNeverDecreases(Node node) {
    int epoch = node.core.epoch();
    if (epochs.getOrDefault(node.id, 0) > epoch) {
      fail(node, "went back to epoch " + epoch);
    }
    epochs.put(node.id, epoch);
  }

  /** A member learns voters that were agreed at the formation, or that a leader appended. */
  private void checkVotersAreKnown(Node node, List<Voter> recorded) {
    if (voters.isEmpty()) {
      voters = recorded;
      knownVoterSets.add(recorded);
    } else if (!knownVoterSets.contains(recorded)) {
      fail(node, "records voters that never were: " + recorded);
    }
  }

  /** Any two sets in a row have a majority in common when they differ in one voter. */
  private void checkOneVoterChanged(Node node) {
    List<Voter> next = node.core.voters();
    boolean one =
        knownVoterSets.stream()
            .anyMatch(
                before ->
                    Math.abs(before.size() - next.size()) == 1
                        && (before.containsAll(next) || next.containsAll(before)));
    if (!one) {
      fail(node, "changes more than one voter, to " + next);
    }
    knownVoterSets.add(next);
  }

  /** A snapshot stands for exactly what was committed. */
  private void checkSnapshotIsCommitted(Node node, long endOffset) {
    long reported = reportedHighWatermarks.getOrDefault(node.id, 0L);
    if (endOffset < reported || endOffset > committed.size()) {
      fail(node, "loads a snapshot up to " + endOffset + " at high watermark " + reported);
    }
    if (!node.applied.subList(0, (int) endOffset).equals(committed.subList(0, (int) endOffset))) {
      fail(node, "loads a snapshot with other records than the committed ones");
    }
    reportedHighWatermarks.put(node.id, endOffset);
  }

  private void checkHighWatermark(Node node, long highWatermark) {
    long reported = reportedHighWatermarks.getOrDefault(node.id, 0L);
    if (highWatermark < reported) {
      fail(node, "its high watermark went back from " + reported + " to " + highWatermark);
    }
    for (long offset = reported; offset < highWatermark; offset++) {
      String record = node.disk.recordIdAt(offset);
      if (record == null) {
        fail(node, "calls offset " + offset + " committed, which is not on its disk");
      }
      if (offset < committed.size()) {
        if (!committed.get((int) offset).equals(record)) {
          fail(node, "has another record committed at offset " + offset);
        }
      } else {
        checkFlushedByMajority(node, offset, record);
        committed.add(record);
      }
    }
    reportedHighWatermarks.put(node.id, highWatermark);
  }

  private void checkFlushedByMajority(Node node, long offset, String record) {
    List<Voter> now = node.core.voters();
    long holders =
        now.stream()
            .filter(voter -> record.equals(simulation.disk(voter.directoryId()).recordIdAt(offset)))
            .count();
    if (holders <= now.size() / 2) {
      fail(node, "calls offset " + offset + " committed, which " + holders + " voters have");
    }
  }

  private void checkLeaderHasCommittedRecords(Node node, int epoch) {
    for (int offset = 0; offset < committed.size(); offset++) {
      boolean inSnapshot = offset < node.disk.state().startOffset();
      String held = inSnapshot ? node.applied.get(offset) : node.disk.recordIdAt(offset);
      if (!committed.get(offset).equals(held)) {
        fail(node, "leads epoch " + epoch + " without the committed record " + offset);
      }
    }
  }

  private void fail(Node node, String what) {
    throw new AssertionError("at " + simulation.nowMs() + " ms: member " + node.id + " " + what);
  }
}
