package io.tidemark.internal.broker;

import static java.util.concurrent.TimeUnit.MINUTES;
import static java.util.concurrent.TimeUnit.SECONDS;
import org.jspecify.annotations.Nullable;
import static io.tidemark.internal.time.Deadlines.NEVER;
import io.tidemark.internal.controller.partition.OfflineReplicas;
import io.tidemark.internal.metadata.MatchingPartitions;
import io.tidemark.internal.metadata.MetadataChange;
import io.tidemark.internal.metadata.MetadataImage;
import io.tidemark.internal.metadata.RegisteredBroker;
import io.tidemark.internal.protocol.PartitionId;
import io.tidemark.internal.protocol.controller.ControllerRequest.ReportReplicas;
import io.tidemark.internal.protocol.metadata.PartitionState;
import io.tidemark.internal.replica.model.PartitionView;
import io.tidemark.internal.retry.Backoff;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;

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
  static final long FIRST_RETRY_NANOS = SECONDS.toNanos(1);

  static final long LAST_RETRY_NANOS = MINUTES.toNanos(1);

  private static final class Log {
    private @Nullable String failure;
    /** The highest leader epoch in which the log failed while this replica led, or −1. */
    private int ledEpoch = -1;
    private final Backoff delay = new Backoff(FIRST_RETRY_NANOS, LAST_RETRY_NANOS);
    private long retryAt = NEVER;
    private long worksSince;
  }

  private final int self;

  /** All logs that were recovered or have failed since the process started. */
  private final Map<PartitionId, Log> logs = new HashMap<>();

  /** The logs that have failed and have not been recovered since. */
  private final Map<PartitionId, Log> failed = new LinkedHashMap<>();

  /** The replicas that are offline in the metadata. */
  private final MatchingPartitions reportedOffline;

  /**
   * The last metadata that needed no report, so that it is not checked again; null after a local
   * change.
   */
  private @Nullable MetadataImage reported;

  LogFailureTracker(int self) {
    this.self = self;
    this.reportedOffline = new MatchingPartitions(state -> state.offline().contains(self));
  }

  /** Records that the log works, and returns whether it had failed before. */
  boolean recovered(PartitionId partition, long now) {
    Log log = logs.computeIfAbsent(partition, id -> new Log());
    boolean wasOffline = log.failure != null;
    failed.remove(partition);
    log.failure = null;
    log.retryAt = NEVER;
    log.worksSince = now;
    reported = null;
    return wasOffline;
  }

  /**
   * Records a log failure and schedules the replica's restart.
   *
   * @param ledEpoch the epoch in which the replica was the leader; −1 for none
   * @return whether the log worked before, or its state was unknown
   */
  boolean failed(PartitionId partition, int ledEpoch, String failure, long now) {
    Log log = logs.computeIfAbsent(partition, id -> new Log());
    boolean isNews = log.failure == null;
    // Keep the backoff of a log that fails again soon after each recovery.
    if (isNews && now - log.worksSince > LAST_RETRY_NANOS) {
      log.delay.reset();
    }
    log.retryAt = now + log.delay.next();
    log.failure = failure;
    failed.put(partition, log);
    log.ledEpoch = Math.max(log.ledEpoch, ledEpoch);
    reported = null;
    return isNews;
  }

  void changed(MetadataChange change) {
    reportedOffline.changed(change);
  }

  /**
   * Forces a new comparison with the metadata, because the state of the disk or of a repair has
   * changed.
   */
  void changed() {
    reported = null;
  }

  void removed(PartitionId partition) {
    logs.remove(partition);
    failed.remove(partition);
  }

  /** Returns why the replica's log has failed, or null if it has not failed since its last recovery. */
  @Nullable String failureOf(PartitionId partition) {
    Log log = logs.get(partition);
    return log == null ? null : log.failure;
  }

  /** Returns the failed replicas whose backoff has expired. Each is returned once per failure. */
  List<PartitionId> dueForRestart(long now) {
    List<PartitionId> due = new ArrayList<>();
    failed.forEach(
        (partition, log) -> {
          if (now >= log.retryAt) {
            log.retryAt = NEVER;
            due.add(partition);
          }
        });
    return due;
  }

  /**
   * Returns whether the replica may receive this metadata, which would start it. It may not during
   * its backoff, or if it would lead an epoch in which its log failed.
   */
  boolean mayTake(PartitionView view) {
    Log log = logs.get(view.partition());
    boolean leadsAgain =
        log != null && view.state().leader() == self && view.state().leaderEpoch() <= log.ledEpoch;
    return log == null || (log.retryAt == NEVER && !leadsAgain);
  }

  /** Ends the backoff of all failed logs, because the disk has space again. */
  void retryAll(long now) {
    for (Log log : logs.values()) {
      log.delay.reset();
      if (log.retryAt != NEVER) {
        log.retryAt = now;
      }
    }
  }

  /** Allows the replica to start immediately. */
  void startNow(PartitionId partition) {
    logs.computeIfAbsent(partition, id -> new Log()).retryAt = NEVER;
  }

  /**
   * Returns a report of the offline, damaged and recovered replicas that the metadata does not show
   * yet.
   */
  Optional<ReportReplicas> unreported(
      MetadataImage image, long brokerEpoch, DamagedLogRepairer repairs, DiskHealthMonitor disk) {
    RegisteredBroker me = image.brokers().get(self);
    if (image == reported || me == null || me.epoch() != brokerEpoch) {
      return Optional.empty();
    }
    List<PartitionId> offline = new ArrayList<>();
    List<PartitionId> damaged = new ArrayList<>();
    List<PartitionId> online = new ArrayList<>();
    for (PartitionId partition : suspects(image, repairs)) {
      Log log = logs.get(partition);
      PartitionState state = image.requirePartition(partition);
      boolean isOffline = state.offline().contains(self);
      boolean isAbandoned = repairs.isAbandoned(partition, image);
      if (repairs.isDamaged(partition) && DamagedLogRepairer.isFilled(partition, image)) {
        if (!isOffline) {
          offline.add(partition);
        }
      } else if (repairs.stepsAside(partition)
          && (isAbandoned || OfflineReplicas.hasOtherInSyncReplica(image, partition, self))) {
        // Report a log as damaged only if it must be replaced. A replica that can be repaired stays
        // eligible as a leader, because it may be the best one left.
        if (repairs.isReplaceable(partition) && !isAbandoned) {
          damaged.add(partition);
        } else if (!isOffline && (failureOf(partition) != null || mayLeave(image, partition))) {
          offline.add(partition);
        }
      } else if (log != null && log.failure != null && !isOffline) {
        offline.add(partition);
      } else if (log != null
          && log.failure == null
          && isOffline
          && disk.mayReturn(image, partition)) {
        online.add(partition);
      }
    }
    if (offline.isEmpty() && damaged.isEmpty() && online.isEmpty()) {
      reported = image;
      return Optional.empty();
    }
    return Optional.of(
        new ReportReplicas(self, brokerEpoch, first(offline), first(damaged), first(online)));
  }

  /**
   * Returns the replicas whose status may need reporting: those that have failed, are damaged, or are
   * offline in the metadata.
   */
  private List<PartitionId> suspects(MetadataImage image, DamagedLogRepairer repairs) {
    return Stream.of(failed.keySet(), repairs.damaged(), reportedOffline.all())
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
  private boolean mayLeave(MetadataImage image, PartitionId partition) {
    PartitionState state = image.requirePartition(partition);
    return state.leader() == self
        || state.isr().size() > OfflineReplicas.minInsync(image, partition);
  }

  private static List<PartitionId> first(List<PartitionId> all) {
    return all.subList(0, Math.min(all.size(), ReportReplicas.MAX_REPLICAS));
  }
}
