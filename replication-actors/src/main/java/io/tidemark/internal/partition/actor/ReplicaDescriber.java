package io.tidemark.internal.partition.actor;

import static java.util.concurrent.TimeUnit.NANOSECONDS;

import io.tidemark.internal.log.LogState;
import io.tidemark.internal.log.index.LeaderEpochs;
import io.tidemark.internal.partition.ReplicaCore;
import io.tidemark.internal.protocol.PartitionId;
import io.tidemark.internal.replication.leader.FollowerProgress;
import io.tidemark.internal.wire.ReplicaMessage;
import io.tidemark.internal.wire.ReplicationDetails;
import java.util.ArrayList;
import java.util.List;

/**
 * Builds a running replica's response when a client or the dashboard asks for its state. The
 * response contains the replica's offsets, leader epochs and recent truncations and, on a leader,
 * the progress of each follower. The replica must have finished loading its log from disk.
 */
final class ReplicaDescriber {
  /** A log can have any number of epochs, but the response has to fit into one message. */
  private static final int MAX_EPOCHS = 32;

  private ReplicaDescriber() {}

  static ReplicaMessage.Described describe(
      PartitionId partition,
      int self,
      ReplicaCore core,
      LogState log,
      TruncationRecorder truncations,
      long now) {
    return new ReplicaMessage.Described(
        partition,
        self,
        core.isLeader(),
        core.leaderEpoch(),
        log.lastEpoch(),
        log.startOffset(),
        log.endOffset(),
        core.highWatermark(),
        truncations.truncatedRecords(),
        core.rejectedBatches(),
        null,
        log.liveBytes(),
        new ReplicationDetails(epochsOf(log), followersOf(core, log, now), truncations.recent()));
  }

  private static List<ReplicationDetails.Epoch> epochsOf(LogState log) {
    List<LeaderEpochs.Entry> all = log.epochs().entries();
    return all.subList(Math.max(0, all.size() - MAX_EPOCHS), all.size()).stream()
        .map(it -> new ReplicationDetails.Epoch(it.epoch(), it.startOffset()))
        .toList();
  }

  private static List<ReplicationDetails.Follower> followersOf(
      ReplicaCore core, LogState log, long now) {
    List<ReplicationDetails.Follower> followers = new ArrayList<>();
    if (core.isLeader()) {
      for (var entry : core.followers().entrySet()) {
        FollowerProgress progress = entry.getValue();
        long lagNanos = Math.max(0, now - progress.laggingSinceNanos(log.endOffset()));
        followers.add(
            new ReplicationDetails.Follower(
                entry.getKey(), progress.endOffset(), NANOSECONDS.toMillis(lagNanos)));
      }
    }
    return followers;
  }
}
