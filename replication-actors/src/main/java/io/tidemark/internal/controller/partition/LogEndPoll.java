package io.tidemark.internal.controller.partition;

import static io.tidemark.internal.time.Deadlines.NEVER;
import static java.util.concurrent.TimeUnit.MILLISECONDS;

import io.tidemark.internal.controller.decision.ControllerEffect;
import io.tidemark.internal.controller.decision.ControllerEffect.RequestLogEnd;
import io.tidemark.internal.metadata.MetadataImage;
import io.tidemark.internal.metadata.RegisteredBroker;
import io.tidemark.internal.protocol.PartitionId;
import io.tidemark.internal.protocol.controller.ReplicaLogEnd;
import io.tidemark.internal.protocol.metadata.PartitionState;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;

/**
 * Collects the log ends of one partition's replicas for {@link LogComparisonElections}, and repeats
 * the request to those that have not responded.
 *
 * <p>Invariant: a report counts only while its broker epoch and partition epoch are current. After
 * a restart, a failure of the log or a truncation under another leader, the log may be shorter than
 * reported.
 */
final class LogEndPoll {
  static final long RETRY_NANOS = MILLISECONDS.toNanos(200);

  private final PartitionId partition;
  private final Map<Integer, ReplicaLogEnd> reports = new HashMap<>();
  private List<Integer> awaitedReplicas = List.of();
  private long waitingSinceNanos;
  private long nextRequestNanos;
  private boolean hasWarned;

  LogEndPoll(PartitionId partition, long nowNanos) {
    this.partition = partition;
    this.waitingSinceNanos = nowNanos;
    this.nextRequestNanos = nowNanos;
  }

  /**
   * Stores a replica's report unless it is outdated. Each replica's first report restarts the wait
   * for the others.
   */
  void addReport(ReplicaLogEnd report, MetadataImage image, long nowNanos) {
    if (isCurrent(report, image) && reports.put(report.brokerId(), report) == null) {
      waitingSinceNanos = nowNanos;
    }
  }

  /** Drops the reports that are outdated or not from these replicas, and returns the others. */
  LogComparison compare(List<Integer> liveReplicas, MetadataImage image) {
    reports.keySet().retainAll(liveReplicas);
    reports.values().removeIf(report -> !isCurrent(report, image));
    awaitedReplicas =
        liveReplicas.stream().filter(replica -> !reports.containsKey(replica)).toList();
    return new LogComparison(
        image.requirePartition(partition),
        liveReplicas.stream().map(reports::get).filter(Objects::nonNull).toList());
  }

  private boolean isCurrent(ReplicaLogEnd report, MetadataImage image) {
    PartitionState state = image.requirePartition(partition);
    RegisteredBroker broker = image.brokers().get(report.brokerId());
    return report.partitionEpoch() == state.partitionEpoch()
        && broker != null
        && report.brokerEpoch() == broker.epoch();
  }

  /** Returns the time since a further replica last responded, or since the poll began. */
  long waitedNanos(long nowNanos) {
    return nowNanos - waitingSinceNanos;
  }

  /** Returns true only the first time, so that a poll's long wait is logged once. */
  boolean claimWarning() {
    boolean isFirst = !hasWarned;
    hasWarned = true;
    return isFirst;
  }

  /**
   * Returns when the next requests are due, or {@code NEVER} if all live replicas have responded.
   */
  long nextRequestNanos() {
    return awaitedReplicas.isEmpty() ? NEVER : nextRequestNanos;
  }

  /** Requests the log ends of the live replicas that were missing from the last comparison. */
  void sendRequests(MetadataImage image, long nowNanos, List<ControllerEffect> effects) {
    nextRequestNanos = nowNanos + RETRY_NANOS;
    for (int replica : awaitedReplicas) {
      effects.add(new RequestLogEnd(partition, image.requireBroker(replica)));
    }
  }
}
