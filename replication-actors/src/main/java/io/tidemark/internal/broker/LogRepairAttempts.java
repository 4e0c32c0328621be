package io.tidemark.internal.broker;

import static java.util.concurrent.TimeUnit.MINUTES;
import static java.util.concurrent.TimeUnit.SECONDS;
import org.jspecify.annotations.Nullable;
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
  static final long ANSWER_NANOS = SECONDS.toNanos(3);

  /** The initial delay between attempts, which doubles up to {@link #LAST_PAUSE_NANOS}. */
  static final long FIRST_PAUSE_NANOS = SECONDS.toNanos(1);

  static final long LAST_PAUSE_NANOS = MINUTES.toNanos(1);

  /**
   * The minimum pause after an attempt, as a multiple of its disk time, because each attempt reads
   * the whole log.
   */
  private static final int REST = 10;

  private enum Phase {
    PAUSED,
    AT_DISK,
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
  private long dueAt;
  private final Backoff pause = new Backoff(FIRST_PAUSE_NANOS, LAST_PAUSE_NANOS);
  private long diskSince;
  private long diskNanos;
  private long restsUntil;
  /** The lost range that the scan has found last, or null before the first. */
  private @Nullable MissingRange range;

  private List<Peer> peers = List.of();

  /** The brokers that may still supply the range. The first one has been asked. */
  private final Deque<RegisteredBroker> sources = new ArrayDeque<>();

  private int lastSupplier = -1;

  /** The leader's response that it lacks the range, or null if it has not sent one. */
  private BrokerInput.@Nullable RangeFetched refusal;

  private boolean leaderCleanedSkipped;
  private boolean skipped;
  private boolean leaderLacksSkipped;
  private boolean stopsReplica;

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
  boolean stopsReplica() {
    return stopsReplica;
  }

  /** Returns whether the last attempt has skipped a range. */
  boolean hasSkipped() {
    return skipped;
  }

  /** Returns whether the leader has responded that it has no copy of a skipped range. */
  boolean leaderLacksSkipped() {
    return leaderLacksSkipped;
  }

  /** Returns whether the leader lacks a skipped range because of compaction rather than damage. */
  boolean leaderCleanedSkipped() {
    return leaderCleanedSkipped;
  }

  /**
   * Resets the backoff when another replica has restarted or changed its status, because it may now
   * have the missing records.
   */
  void notePeers(MetadataImage image, long now) {
    PartitionState state = image.partition(partition);
    if (state == null) {
      peers = List.of();
      return;
    }
    List<Peer> before = peers;
    peers =
        sourcesIn(image).stream()
            .filter(broker -> broker.id() != self && broker.eligible())
            .map(
                broker ->
                    new Peer(
                        broker.epoch(),
                        !state.offline().contains(broker.id()),
                        state.isr().contains(broker.id())))
            .toList();
    if (!before.containsAll(peers)) {
      pause.reset();
      dueAt = Math.min(dueAt, Math.max(restsUntil, now + ANSWER_NANOS));
    }
  }

  void startIfDue(long now, List<BrokerEffect> out) {
    if (phase == Phase.PAUSED && now >= dueAt) {
      skipped = false;
      leaderLacksSkipped = false;
      leaderCleanedSkipped = false;
      diskNanos = 0;
      continueRepair(ReplacementBatches.NONE, now, out);
    }
  }

  private void continueRepair(ReplacementBatches batches, long now, List<BrokerEffect> out) {
    phase = Phase.AT_DISK;
    diskSince = now;
    out.add(new BrokerEffect.RepairLog(partition, batches, stopsReplica));
  }

  /** Continues the attempt after a step on the local disk, by running the next step or fetching a lost range. Returns whether the attempt has ended instead. */
  boolean onProgress(
      RepairProgress progress, MetadataImage image, long now, List<BrokerEffect> out) {
    if (phase != Phase.AT_DISK) {
      return false;
    }
    diskNanos += now - diskSince;
    if (progress instanceof RepairProgress.Advanced) {
      continueRepair(ReplacementBatches.NONE, now, out);
    } else if (progress instanceof RepairProgress.NeedsRecords lacks) {
      range = lacks.range();
      refusal = null;
      sources.clear();
      sources.addAll(sourcesIn(image));
      askNext(now, out);
    } else if (progress instanceof RepairProgress.Rejected) {
      // Drop the broker that supplied the rejected batches. After a late response, that is not the
      // broker that was asked last.
      sources.removeIf(broker -> broker.id() == lastSupplier);
      askNext(now, out);
    } else if (progress instanceof RepairProgress.NeedsStop) {
      stopsReplica = true;
      phase = Phase.PAUSED;
      dueAt = now + FIRST_PAUSE_NANOS;
    } else {
      stopsReplica = false;
      phase = Phase.PAUSED;
      restsUntil = now + REST * diskNanos;
      dueAt = Math.max(now + pause.next(), restsUntil);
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
                    .thenComparing(broker -> !broker.eligible())
                    .thenComparing(broker -> broker.id() == self))
            .toList();
  }

  /** Requests the lost range from the next broker, or skips the range if no broker is left. */
  private void askNext(long now, List<BrokerEffect> out) {
    if (sources.isEmpty()) {
      skipped = true;
      leaderLacksSkipped |= refusal != null;
      leaderCleanedSkipped |= refusal != null && refusal.cleaned();
      continueRepair(ReplacementBatches.NONE, now, out);
    } else {
      phase = Phase.FETCHING;
      dueAt = now + ANSWER_NANOS + pause.last();
      out.add(new BrokerEffect.FetchRange(partition, sources.getFirst(), requireRange()));
    }
  }

  /**
   * Handles a response for the missing range. Matching batches are accepted even from a broker
   * whose request has timed out.
   */
  void fetched(BrokerInput.RangeFetched answer, int leader, long now, List<BrokerEffect> out) {
    if (phase != Phase.FETCHING || answer.from() != requireRange().from()) {
      return;
    }
    ReplacementBatches batches = requireRange().batchesIn(answer.batches());
    if (!batches.isEmpty()) {
      lastSupplier = answer.brokerId();
      continueRepair(batches, now, out);
    } else if (answer.brokerId() == sources.getFirst().id()) {
      if (answer.brokerId() == leader && !answer.batches().hasRemaining()) {
        refusal = answer;
      }
      sources.removeFirst();
      askNext(now, out);
    }
  }

  /** Moves on to the next broker if the current one has not responded in time. */
  void timePassed(long now, List<BrokerEffect> out) {
    if (phase == Phase.FETCHING && now >= dueAt) {
      sources.removeFirst();
      askNext(now, out);
    }
  }

private MissingRange requireRange() {
    if (range == null) {
      throw new IllegalStateException("batches are fetched only after a lost range has been found");
    }
    return range;
  }
}
