package io.tidemark.internal.broker;

import static java.util.concurrent.TimeUnit.MINUTES;
import static java.util.concurrent.TimeUnit.SECONDS;

import io.tidemark.common.ErrorCode;
import io.tidemark.internal.metadata.MetadataImage;
import io.tidemark.internal.partition.model.WaitingReplica;
import io.tidemark.internal.protocol.PartitionId;
import io.tidemark.internal.replication.ReplicaWait;
import io.tidemark.internal.replication.ReplicaWait.Stage;
import io.tidemark.internal.retry.Backoff;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;

/**
 * Produces the warning that says what a node's stalled replicas are waiting for. A replica retries
 * every step silently, so a partition could otherwise stay unavailable or under-replicated without
 * a line in the log. The broker observes its replicas from outside, because a replica that has not
 * been started cannot report anything.
 *
 * <p>A replica is stalled if it has neither served nor copied a record for three checks. Counting
 * checks instead of time keeps a pause of the process from causing a warning.
 *
 * <p>Invariant: however many replicas are stalled, the node logs at most one warning a minute.
 */
final class StalledReplicaReporter {
  static final int CHECK_INTERVAL_SECONDS = 10;
  private static final int CHECKS_UNTIL_STALLED = 3;

  /** The stages in which replicas queue behind each other, for minutes if there are thousands. */
  private static final Set<Stage> QUEUES = Set.of(Stage.START, Stage.LOG_RECOVERY, Stage.THROTTLE);

  private record History(WaitingReplica last, int checksWithoutProgress) {}

  private final int self;
  private final Backoff warningInterval = new Backoff(MINUTES.toNanos(1), MINUTES.toNanos(10));
  private Map<PartitionId, History> histories = Map.of();
  private long nextCheckNanos;
  private long nextWarningNanos;

  StalledReplicaReporter(int self) {
    this.self = self;
  }

  boolean isCheckDue(long nowNanos) {
    return nowNanos >= nextCheckNanos;
  }

  /** Compares the waiting replicas with the previous check, and returns a warning if one is due. */
  Optional<String> check(
      Map<PartitionId, WaitingReplica> waiting, MetadataImage image, long nowNanos) {
    nextCheckNanos = nowNanos + SECONDS.toNanos(CHECK_INTERVAL_SECONDS);
    boolean areQueuesMoving =
        histories.keySet().stream().anyMatch(it -> hasProgressed(it, waiting));
    Map<PartitionId, History> updated = new HashMap<>();
    Map<String, List<PartitionId>> stalledByReason = new TreeMap<>();
    waiting.forEach(
        (partition, current) -> {
          History before = histories.get(partition);
          boolean isAdvancing =
              hasProgressed(partition, waiting)
                  || (areQueuesMoving && QUEUES.contains(current.waitsFor().stage()));
          int checks = before == null || isAdvancing ? 0 : before.checksWithoutProgress() + 1;
          updated.put(partition, new History(current, checks));
          if (before != null && checks >= CHECKS_UNTIL_STALLED) {
            // A follower that keeps copying is in one stage after another, but needs only the last.
            ReplicaWait wait =
                current.endOffset() == before.last().endOffset()
                    ? current.waitsFor()
                    : ReplicaWait.of(Stage.ISR_ADMISSION);
            stalledByReason.computeIfAbsent(describe(wait), it -> new ArrayList<>()).add(partition);
          }
        });
    histories = updated;

    if (stalledByReason.isEmpty()) {
      warningInterval.reset();
    }
    if (stalledByReason.isEmpty() || nowNanos < nextWarningNanos) {
      return Optional.empty();
    }
    nextWarningNanos = nowNanos + warningInterval.nextDelay();
    return Optional.of(warningAbout(stalledByReason, image));
  }

  /** Returns whether a replica that waited at the last check serves now, or is closer to that. */
  private boolean hasProgressed(PartitionId partition, Map<PartitionId, WaitingReplica> waiting) {
    History before = histories.get(partition);
    WaitingReplica current = waiting.get(partition);
    return before != null
        && (current == null
            || (current.endOffset() != before.last().endOffset()
                && !current.waitsFor().hasCaughtUp()));
  }

  private String warningAbout(Map<String, List<PartitionId>> stalledByReason, MetadataImage image) {
    StringBuilder warning =
        new StringBuilder(
            "Replicas on broker %s have made no progress for at least %s s, and keep trying."
                .formatted(self, CHECKS_UNTIL_STALLED * CHECK_INTERVAL_SECONDS));
    stalledByReason.forEach(
        (reason, partitions) -> {
          PartitionId first = partitions.get(0);
          int leader = image.requirePartition(first).leader();
          warning.append(
              " Waiting for %s: %s%s%s."
                  .formatted(
                      reason,
                      first.describe(image.topicNameOf(first)),
                      leader < 0 ? "" : " (led by broker %s)".formatted(leader),
                      partitions.size() == 1
                          ? ""
                          : " and %s more".formatted(partitions.size() - 1)));
        });
    return warning.toString();
  }

  /** Returns the words that complete "Waiting for". */
  private static String describe(ReplicaWait wait) {
    return switch (wait.stage()) {
      case REGISTRATION -> "the controller to accept this node's registration";
      case AGREED_TIME -> "the cluster's time, which needs timely heartbeats from two nodes";
      case START -> "the broker to start the replica";
      case LOG_RECOVERY -> "the recovery of the log from this node's disk";
      case METADATA -> "the partition's metadata from this node's broker";
      case LEADER_ELECTION -> "the controller to elect a leader";
      case DISK_WRITE -> "a write to this node's disk";
      case DISK_SPACE -> "free space on this node's disk";
      case LEADER_RESPONSE ->
          wait.error() == ErrorCode.REQUEST_TIMED_OUT
              ? "the leader to respond to fetches"
              : "the leader to serve fetches, which fail with " + wait.error();
      case NEXT_LEADER_EPOCH ->
          "metadata with a new leader epoch, because the leader has moved on or lacks committed records";
      case THROTTLE -> "the replication throttle of this node or of the leader";
      case ISR_ADMISSION ->
          "the leader to add the caught-up replica to the in-sync replicas, which needs a controller, and this node to be in service and to keep up";
    };
  }
}
