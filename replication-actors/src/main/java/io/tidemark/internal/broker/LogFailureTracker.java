package io.tidemark.internal.broker;

import static io.tidemark.internal.time.Deadlines.NEVER;
import static java.util.concurrent.TimeUnit.MINUTES;
import static java.util.concurrent.TimeUnit.SECONDS;

import io.tidemark.internal.controller.partition.OfflineReplicas;
import io.tidemark.internal.metadata.MatchingPartitions;
import io.tidemark.internal.metadata.MetadataChange;
import io.tidemark.internal.metadata.MetadataImage;
import io.tidemark.internal.metadata.RegisteredBroker;
import io.tidemark.internal.partition.model.PartitionView;
import io.tidemark.internal.protocol.PartitionId;
import io.tidemark.internal.protocol.controller.ControllerRequest.ReportReplicas;
import io.tidemark.internal.protocol.metadata.PartitionState;
import io.tidemark.internal.retry.Backoff;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Tracks which of this broker's replicas have a working log. If a log fails, for example with an
 * I/O error, only that replica goes offline (KIP-112). This class decides when to notify the
 * controller and when to restart the replica, with a separate backoff for each replica. It performs
 * no I/O itself.
 *
 * <p>Invariant: a replica never leads again in an epoch in which its log failed. Its followers may
 * have records of that epoch that the log has lost, and it would write different ones at the same
 * offsets.
 */
final class LogFailureTracker {
  /** The delay before the first restart. It doubles with each further failure, up to one minute. */
  static final long MIN_BACKOFF_NANOS = SECONDS.toNanos(1);

  static final long MAX_BACKOFF_NANOS = MINUTES.toNanos(1);

  private static final class LogStatus {
    private @Nullable String failure;

    /** The highest leader epoch in which the log failed while this replica led, or −1. */
    private int ledEpoch = -1;

    private final Backoff backoff = new Backoff(MIN_BACKOFF_NANOS, MAX_BACKOFF_NANOS);
    private long restartAtNanos = NEVER;
    private long recoveredAtNanos;
  }

  private final int self;

  /** All logs that were recovered or have failed since the process started. */
  private final Map<PartitionId, LogStatus> logs = new HashMap<>();

  /** The logs that have failed and have not been recovered since. */
  private final Map<PartitionId, LogStatus> failed = new LinkedHashMap<>();

  /** The replicas that are offline in the metadata. */
  private final MatchingPartitions reportedOffline;

  /**
   * The last metadata that needed no report, so that it is not checked again; null after a local
   * change.
   */
  private @Nullable MetadataImage lastCheckedImage;

  LogFailureTracker(int self) {
    this.self = self;
    this.reportedOffline = new MatchingPartitions(state -> state.offline().contains(self));
  }

  /** Records that the log works, and returns whether it had failed before. */
  boolean recordRecovery(PartitionId partition, long nowNanos) {
    LogStatus log = logs.computeIfAbsent(partition, id -> new LogStatus());
    boolean wasOffline = log.failure != null;
    failed.remove(partition);
    log.failure = null;
    log.restartAtNanos = NEVER;
    log.recoveredAtNanos = nowNanos;
    lastCheckedImage = null;
    return wasOffline;
  }

  /**
   * Records a log failure and schedules the replica's restart.
   *
   * @param ledEpoch the epoch in which the replica was the leader; −1 for none
   * @return whether the log worked before, or its state was unknown
   */
  boolean recordFailure(PartitionId partition, int ledEpoch, String failure, long nowNanos) {
    LogStatus log = logs.computeIfAbsent(partition, id -> new LogStatus());
    boolean isNewFailure = log.failure == null;
    // Keep the backoff of a log that fails again soon after each recovery.
    if (isNewFailure && nowNanos - log.recoveredAtNanos > MAX_BACKOFF_NANOS) {
      log.backoff.reset();
    }
    log.restartAtNanos = nowNanos + log.backoff.nextDelay();
    log.failure = failure;
    failed.put(partition, log);
    log.ledEpoch = Math.max(log.ledEpoch, ledEpoch);
    lastCheckedImage = null;
    return isNewFailure;
  }

  void handleMetadataChange(MetadataChange change) {
    reportedOffline.update(change);
  }

  /**
   * Forces a new comparison with the metadata, because the state of the disk or of a repair has
   * changed.
   */
  void scheduleRecheck() {
    lastCheckedImage = null;
  }

  void remove(PartitionId partition) {
    logs.remove(partition);
    failed.remove(partition);
  }

  /**
   * Returns why the replica's log has failed, or null if it has not failed since its last recovery.
   */
  @Nullable String failureOf(PartitionId partition) {
    LogStatus log = logs.get(partition);
    return log == null ? null : log.failure;
  }

  /** Returns the failed replicas whose backoff has expired. Each is returned once per failure. */
  List<PartitionId> pollRestarts(long nowNanos) {
    List<PartitionId> toRestart = new ArrayList<>();
    failed.forEach(
        (partition, log) -> {
          if (nowNanos >= log.restartAtNanos) {
            log.restartAtNanos = NEVER;
            toRestart.add(partition);
          }
        });
    return toRestart;
  }

  /**
   * Returns whether the replica may receive this metadata, which would start it. It may not during
   * its backoff, or if it would lead an epoch in which its log failed.
   */
  boolean mayApplyView(PartitionView view) {
    LogStatus log = logs.get(view.partition());
    boolean leadsAgain =
        log != null && view.state().leader() == self && view.state().leaderEpoch() <= log.ledEpoch;
    return log == null || (log.restartAtNanos == NEVER && !leadsAgain);
  }

  /** Ends the backoff of all failed logs, because the disk has space again. */
  void retryAll(long nowNanos) {
    for (LogStatus log : logs.values()) {
      log.backoff.reset();
      if (log.restartAtNanos != NEVER) {
        log.restartAtNanos = nowNanos;
      }
    }
  }

  /** Allows the replica to start immediately. */
  void skipBackoff(PartitionId partition) {
    logs.computeIfAbsent(partition, id -> new LogStatus()).restartAtNanos = NEVER;
  }

  /**
   * Returns a report of the offline, damaged and recovered replicas that the metadata does not show
   * yet.
   */
  Optional<ReportReplicas> nextReport(
      MetadataImage image, long brokerEpoch, DamagedLogRepairer repairs, DiskHealthMonitor disk) {
    RegisteredBroker registration = image.brokers().get(self);
    if (image == lastCheckedImage || registration == null || registration.epoch() != brokerEpoch) {
      return Optional.empty();
    }
    List<PartitionId> offline = new ArrayList<>();
    List<PartitionId> damaged = new ArrayList<>();
    List<PartitionId> online = new ArrayList<>();
    for (PartitionId partition : candidatesForReport(image, repairs)) {
      LogStatus log = logs.get(partition);
      PartitionState state = image.requirePartition(partition);
      boolean isOffline = state.offline().contains(self);
      boolean isSafeToReplace = repairs.isSafeToReplace(partition, image);
      if (repairs.isDamaged(partition)
          && DamagedLogRepairer.isRestoringFromBackup(partition, image)) {
        if (!isOffline) {
          offline.add(partition);
        }
      } else if (repairs.shouldGoOffline(partition)
          && (isSafeToReplace || OfflineReplicas.hasOtherInSyncReplica(image, partition, self))) {
        // Report a log as damaged only if it must be replaced. A replica that can be repaired stays
        // eligible as a leader, because it may be the best one left.
        if (repairs.needsReplacement(partition) && !isSafeToReplace) {
          damaged.add(partition);
        } else if (!isOffline && (failureOf(partition) != null || mayGoOffline(image, partition))) {
          offline.add(partition);
        }
      } else if (log != null && log.failure != null && !isOffline) {
        offline.add(partition);
      } else if (log != null
          && log.failure == null
          && isOffline
          && disk.mayGoOnline(image, partition)) {
        online.add(partition);
      }
    }
    if (offline.isEmpty() && damaged.isEmpty() && online.isEmpty()) {
      lastCheckedImage = image;
      return Optional.empty();
    }
    return Optional.of(
        new ReportReplicas(
            self,
            brokerEpoch,
            limitToOneReport(offline),
            limitToOneReport(damaged),
            limitToOneReport(online)));
  }

  /**
   * Returns the replicas whose status may need reporting: those that have failed, are damaged, or
   * are offline in the metadata.
   */
  private List<PartitionId> candidatesForReport(MetadataImage image, DamagedLogRepairer repairs) {
    return Stream.of(failed.keySet(), repairs.damagedPartitions(), reportedOffline.all())
        .flatMap(Set::stream)
        .distinct()
        .filter(it -> DamagedLogRepairer.hasReplica(image.partition(it), self))
        .toList();
  }

  /**
   * Returns whether a damaged but running replica may go offline. A follower stays if the ISR would
   * otherwise fall below its minimum and block writes. A leader always leaves, because its
   * consumers cannot read past the damage.
   */
  private boolean mayGoOffline(MetadataImage image, PartitionId partition) {
    PartitionState state = image.requirePartition(partition);
    return state.leader() == self || state.isr().size() > OfflineReplicas.minIsr(image, partition);
  }

  private static List<PartitionId> limitToOneReport(List<PartitionId> partitions) {
    return partitions.subList(0, Math.min(partitions.size(), ReportReplicas.MAX_REPLICAS));
  }
}
