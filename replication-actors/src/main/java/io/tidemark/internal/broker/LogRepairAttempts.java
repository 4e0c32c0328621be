package io.tidemark.internal.broker;

import static java.util.concurrent.TimeUnit.MINUTES;
import static java.util.concurrent.TimeUnit.SECONDS;

import io.tidemark.internal.log.repair.MissingRange;
import io.tidemark.internal.log.repair.RepairProgress;
import io.tidemark.internal.log.repair.ReplacementBatches;
import io.tidemark.internal.metadata.MetadataImage;
import io.tidemark.internal.metadata.RegisteredBroker;
import io.tidemark.internal.protocol.PartitionId;
import io.tidemark.internal.protocol.metadata.PartitionState;
import io.tidemark.internal.retry.Backoff;
import java.util.ArrayDeque;
import java.util.Comparator;
import java.util.Deque;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Drives the repair of one corrupt partition log with batches from other replicas. An attempt scans
 * the local log for lost offset ranges, and requests each range from one replica after another,
 * whether in sync or not. A range that no replica supplies is skipped, and a further attempt
 * follows after a backoff. The I/O is returned as effects to the broker's actor.
 */
final class LogRepairAttempts {
  /**
   * The base timeout for another broker's response. The current backoff is added, so that a broker
   * with a slow disk eventually gets enough time.
   */
  static final long RESPONSE_TIMEOUT_NANOS = SECONDS.toNanos(3);

  /** The initial delay between attempts, which doubles up to {@link #MAX_BACKOFF_NANOS}. */
  static final long MIN_BACKOFF_NANOS = SECONDS.toNanos(1);

  static final long MAX_BACKOFF_NANOS = MINUTES.toNanos(1);

  /**
   * The minimum pause after an attempt, as a multiple of its disk time, because each attempt reads
   * the whole log.
   */
  private static final int MIN_PAUSE_FACTOR = 10;

  private enum Phase {
    PAUSED,
    AWAITING_DISK,
    FETCHING
  }

  /**
   * The status of another replica. After a change of status, that replica may have the missing
   * records.
   */
  private record Peer(long brokerEpoch, boolean isOnline, boolean isInSync) {}

  private final int self;
  private final PartitionId partition;
  private Phase phase = Phase.PAUSED;

  /** When the next attempt starts or, during a fetch, when that fetch times out. */
  private long deadlineNanos;

  private final Backoff backoff = new Backoff(MIN_BACKOFF_NANOS, MAX_BACKOFF_NANOS);
  private long diskStepStartNanos;
  private long diskNanos;
  private long earliestAttemptNanos;

  /** The lost range that the scan has found last, or null before the first. */
  private @Nullable MissingRange range;

  private List<Peer> peers = List.of();

  /** The brokers that may still supply the range. The first one has been asked. */
  private final Deque<RegisteredBroker> sources = new ArrayDeque<>();

  private int lastSupplier = -1;

  /** The leader's response that it lacks the range, or null if it has not sent one. */
  private BrokerInput.@Nullable RangeFetched emptyLeaderResponse;

  private boolean leaderCompactedSkippedRange;
  private boolean hasSkippedRange;
  private boolean leaderLacksSkippedRange;
  private boolean needsReplicaStopped;

  LogRepairAttempts(int self, PartitionId partition) {
    this.self = self;
    this.partition = partition;
  }

  boolean isRunning() {
    return phase != Phase.PAUSED;
  }

  /**
   * Returns whether the current or next attempt needs the replica stopped, for exclusive access to
   * the log.
   */
  boolean needsReplicaStopped() {
    return needsReplicaStopped;
  }

  /** Returns whether the last attempt has skipped a range. */
  boolean hasSkippedRange() {
    return hasSkippedRange;
  }

  /** Returns whether the leader has responded that it has no copy of a skipped range. */
  boolean leaderLacksSkippedRange() {
    return leaderLacksSkippedRange;
  }

  /** Returns whether the leader lacks a skipped range because of compaction rather than damage. */
  boolean leaderCompactedSkippedRange() {
    return leaderCompactedSkippedRange;
  }

  /**
   * Resets the backoff when another replica has restarted or changed its status, because it may now
   * have the missing records.
   */
  void updatePeers(MetadataImage image, long nowNanos) {
    PartitionState state = image.partition(partition);
    if (state == null) {
      peers = List.of();
      return;
    }
    List<Peer> before = peers;
    peers =
        sourcesIn(image).stream()
            .filter(broker -> broker.id() != self && broker.isEligible())
            .map(
                broker ->
                    new Peer(
                        broker.epoch(),
                        !state.offline().contains(broker.id()),
                        state.isr().contains(broker.id())))
            .toList();
    if (!before.containsAll(peers)) {
      backoff.reset();
      deadlineNanos =
          Math.min(
              deadlineNanos, Math.max(earliestAttemptNanos, nowNanos + RESPONSE_TIMEOUT_NANOS));
    }
  }

  void startIfDue(long nowNanos, List<BrokerEffect> effects) {
    if (phase == Phase.PAUSED && nowNanos >= deadlineNanos) {
      hasSkippedRange = false;
      leaderLacksSkippedRange = false;
      leaderCompactedSkippedRange = false;
      diskNanos = 0;
      continueRepair(ReplacementBatches.NONE, nowNanos, effects);
    }
  }

  private void continueRepair(
      ReplacementBatches batches, long nowNanos, List<BrokerEffect> effects) {
    phase = Phase.AWAITING_DISK;
    diskStepStartNanos = nowNanos;
    effects.add(new BrokerEffect.RepairLog(partition, batches, needsReplicaStopped));
  }

  /**
   * Continues the attempt after a step on the local disk, by running the next step or fetching a
   * lost range. Returns whether the attempt has ended instead.
   */
  boolean handleProgress(
      RepairProgress progress, MetadataImage image, long nowNanos, List<BrokerEffect> effects) {
    if (phase != Phase.AWAITING_DISK) {
      return false;
    }
    diskNanos += nowNanos - diskStepStartNanos;
    if (progress instanceof RepairProgress.Advanced) {
      continueRepair(ReplacementBatches.NONE, nowNanos, effects);
    } else if (progress instanceof RepairProgress.NeedsRecords missing) {
      range = missing.range();
      emptyLeaderResponse = null;
      sources.clear();
      sources.addAll(sourcesIn(image));
      fetchFromNextSource(nowNanos, effects);
    } else if (progress instanceof RepairProgress.Rejected) {
      // Drop the broker that supplied the rejected batches. After a late response, that is not the
      // broker that was asked last.
      sources.removeIf(broker -> broker.id() == lastSupplier);
      fetchFromNextSource(nowNanos, effects);
    } else if (progress instanceof RepairProgress.NeedsStop) {
      needsReplicaStopped = true;
      phase = Phase.PAUSED;
      deadlineNanos = nowNanos + MIN_BACKOFF_NANOS;
    } else {
      needsReplicaStopped = false;
      phase = Phase.PAUSED;
      earliestAttemptNanos = nowNanos + MIN_PAUSE_FACTOR * diskNanos;
      deadlineNanos = Math.max(nowNanos + backoff.nextDelay(), earliestAttemptNanos);
    }
    return phase == Phase.PAUSED;
  }

  /**
   * Returns the brokers to ask for a range, the most promising first. This broker is included,
   * because it may have a quarantined copy.
   */
  private List<RegisteredBroker> sourcesIn(MetadataImage image) {
    PartitionState state = image.partition(partition);
    return (state == null ? List.<Integer>of() : state.replicas())
        .stream()
            .map(image.brokers()::get)
            .filter(Objects::nonNull)
            .sorted(
                Comparator.comparing((RegisteredBroker broker) -> broker.id() != lastSupplier)
                    .thenComparing(broker -> !broker.isEligible())
                    .thenComparing(broker -> broker.id() == self))
            .toList();
  }

  /** Requests the lost range from the next broker, or skips the range if no broker is left. */
  private void fetchFromNextSource(long nowNanos, List<BrokerEffect> effects) {
    if (sources.isEmpty()) {
      hasSkippedRange = true;
      leaderLacksSkippedRange |= emptyLeaderResponse != null;
      leaderCompactedSkippedRange |= emptyLeaderResponse != null && emptyLeaderResponse.compacted();
      continueRepair(ReplacementBatches.NONE, nowNanos, effects);
    } else {
      phase = Phase.FETCHING;
      deadlineNanos = nowNanos + RESPONSE_TIMEOUT_NANOS + backoff.lastDelay();
      effects.add(new BrokerEffect.FetchRange(partition, sources.getFirst(), requireRange()));
    }
  }

  /**
   * Handles a response for the missing range. Matching batches are accepted even from a broker
   * whose request has timed out.
   */
  void handleRangeResponse(
      BrokerInput.RangeFetched response, int leader, long nowNanos, List<BrokerEffect> effects) {
    if (phase != Phase.FETCHING || response.fromOffset() != requireRange().fromOffset()) {
      return;
    }
    ReplacementBatches batches = requireRange().parseResponse(response.batches());
    if (!batches.isEmpty()) {
      lastSupplier = response.brokerId();
      continueRepair(batches, nowNanos, effects);
    } else if (response.brokerId() == sources.getFirst().id()) {
      if (response.brokerId() == leader && !response.batches().hasRemaining()) {
        emptyLeaderResponse = response;
      }
      sources.removeFirst();
      fetchFromNextSource(nowNanos, effects);
    }
  }

  /** Moves on to the next broker if the current one has not responded in time. */
  void handleTimePassed(long nowNanos, List<BrokerEffect> effects) {
    if (phase == Phase.FETCHING && nowNanos >= deadlineNanos) {
      sources.removeFirst();
      fetchFromNextSource(nowNanos, effects);
    }
  }

  private MissingRange requireRange() {
    if (range == null) {
      throw new IllegalStateException("batches are fetched only after a lost range has been found");
    }
    return range;
  }
}
