package io.tidemark.internal.backup.continuous;

import io.tidemark.common.Backup;
import io.tidemark.common.ErrorCode;
import io.tidemark.internal.archive.format.LogRange;
import io.tidemark.internal.backup.context.BackupPort;
import io.tidemark.internal.backup.context.BackupSettings;
import io.tidemark.internal.backup.context.ReplicaRequestRounds;
import io.tidemark.internal.backup.context.ReplicaRequestRounds.RequestFactory;
import io.tidemark.internal.catalog.BackupManifest;
import io.tidemark.internal.controller.recovery.BackupChanges;
import io.tidemark.internal.metadata.MetadataImage;
import io.tidemark.internal.protocol.PartitionId;
import io.tidemark.internal.protocol.controller.ControllerResponse;
import io.tidemark.internal.protocol.replica.BackupRequest.DescribeLog;
import io.tidemark.internal.protocol.replica.BackupRequest.PauseCommits;
import io.tidemark.internal.protocol.replica.BackupRequest.ResumeCommits;
import io.tidemark.internal.protocol.replica.BackupResponse;
import io.tidemark.internal.protocol.replica.BackupResponse.LogOffsets;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.LongSupplier;

/**
 * Makes one attempt to capture the high watermarks of all partitions at the same instant, for a
 * backup's manifest, which says where each restored log must end. Offsets from different moments
 * could restore an effect without its cause, or half of a transaction.
 *
 * <p>The active controller sends three rounds of requests to the partition leaders. The first
 * checks that all of them respond, so that commits are not paused for an attempt that a dead leader
 * would fail anyway. In the second, each leader stops advancing its high watermark and reports it.
 * In the third, each reports it again and resumes. The controller then commits a metadata record to
 * confirm that no leader has changed.
 *
 * <p>Invariant: a high watermark never decreases within a leader epoch. If every leader reports the
 * same value twice, all of those values were therefore valid at the same time, between the last two
 * rounds. No clocks are compared.
 *
 * <p>After failed attempts, slow leaders get more time and are paused first, to keep the others'
 * pauses short. Partitions that stay unavailable are left out.
 */
final class ManifestCaptureAttempt {

  /**
   * Carries the failure count and the knowledge of slow or unavailable leaders from one attempt to
   * the next.
   */
  static final class AttemptHistory {
    private int failures;
    private boolean hadSlowLeaders;
    private final Map<PartitionId, Long> unavailableSince = new HashMap<>();

    /** Returns the number of failed attempts since the last successful one. */
    int failures() {
      return failures;
    }
  }

  /**
   * A partition is left out after being unavailable for this many request timeouts, which is
   * usually enough for an election or a restart.
   */
  private static final int UNAVAILABLE_TIMEOUTS = 5;

  private final BackupPort port;
  private final ReplicaRequestRounds rounds;
  private final BackupSettings settings;
  private final AttemptHistory history;
  private final MetadataImage image;
  private final List<PartitionId> partitions;
  private final long roundMs;
  private final long startedAt;
  private final Consumer<String> failed;
  /** How long each broker took to respond in the first round; empty if this attempt does not measure it. */
  private final Map<Integer, Long> delays = new HashMap<>();
  private final List<BackupResponse> held = new ArrayList<>();

  /** The time that is added to timeouts and pauses for the slowest leader; 0 if no leader is slow. */
  private long slowMs;

  private long heldAt;

  ManifestCaptureAttempt(
      BackupPort port,
      ReplicaRequestRounds rounds,
      BackupSettings settings,
      AttemptHistory history,
      Consumer<String> failed) {
    this.port = port;
    this.rounds = rounds;
    this.settings = settings;
    this.history = history;
    this.failed =
        reason -> {
          history.failures++;
          failed.accept(reason);
        };
    this.image = port.image();
    this.startedAt = port.nowMs();
    this.partitions = new ArrayList<>(partitionsOf(image));
    this.roundMs = settings.roundMs(partitions.size());
  }

  /**
   * Returns the partitions that a complete manifest must contain: all except those that are still
   * being restored.
   */
  static List<PartitionId> partitionsOf(MetadataImage image) {
    return image.topicsByName().values().stream()
        .filter(it -> !image.backups().fills(it.id()))
        .flatMap(it -> image.partitionsOf(it.name()).stream())
        .toList();
  }

  /**
   * Starts the attempt with the first round of requests, which checks that all leaders respond.
   *
   * @param ids supplies the backup's ID
   * @param taken receives the manifest, and how long the high watermarks were paused, in ms
   */
  void start(LongSupplier ids, BiConsumer<BackupManifest, Long> taken) {
    Consumer<List<BackupResponse>> next =
        described -> {
          if (!fails(withoutUnavailable(described))) {
            pauseCommits(() -> release(ids.getAsLong(), taken));
          }
        };
    if (history.failures >= 2 || history.hadSlowLeaders || hasLongUnavailable()) {
      rounds.askTimed(
          requestsFor(partitions, DescribeLog::new), settings.timeoutMs() + roundMs, delays, next);
    } else {
      ask(requestsFor(partitions, DescribeLog::new), next);
    }
  }

  private boolean hasLongUnavailable() {
    return history.unavailableSince.values().stream().anyMatch(this::isLongAgo);
  }

  /** Returns whether a partition that has been unavailable since this time should be left out of the manifest. */
  private boolean isLongAgo(long ms) {
    return startedAt - ms >= UNAVAILABLE_TIMEOUTS * settings.timeoutMs();
  }

  /** Records which partitions are unavailable, and drops those that have been so for too long from this attempt. Returns the responses of the remaining partitions. */
  private List<BackupResponse> withoutUnavailable(List<BackupResponse> answers) {
    List<PartitionId> asked = List.copyOf(partitions);
    Map<PartitionId, Long> before = Map.copyOf(history.unavailableSince);
    List<BackupResponse> kept = new ArrayList<>();
    partitions.clear();
    history.unavailableSince.clear();
    for (int i = 0; i < asked.size(); i++) {
      long since = before.getOrDefault(asked.get(i), startedAt);
      boolean isUnavailable = answers.get(i).error() != ErrorCode.NONE;
      if (isUnavailable) {
        history.unavailableSince.put(asked.get(i), since);
      }
      if (!isUnavailable || !isLongAgo(since)) {
        partitions.add(asked.get(i));
        kept.add(answers.get(i));
      }
    }
    return kept;
  }

  private boolean isSlow(PartitionId id) {
    return delays.getOrDefault(image.requirePartition(id).leader(), 0L) > roundMs / 2;
  }

  /** Asks the leaders to stop advancing their high watermarks, the slow leaders first, and then runs {@code next}. */
  private void pauseCommits(Runnable next) {
    partitions.sort(Comparator.comparing(it -> !isSlow(it)));
    int slow = (int) partitions.stream().filter(this::isSlow).count();
    history.hadSlowLeaders = slow > 0;
    slowMs = slow == 0 ? 0 : 2 * Collections.max(delays.values());
    heldAt = port.nowMs();
    ask(
        requestsFor(partitions.subList(0, slow), pauseFor(roundMs + slowMs)),
        first -> {
          held.addAll(first);
          ask(
              requestsFor(partitions.subList(slow, partitions.size()), pauseFor(roundMs)),
              others -> {
                held.addAll(others);
                next.run();
              });
        });
  }

  private static RequestFactory pauseFor(long maxPauseMs) {
    return (partition, leaderEpoch) -> new PauseCommits(partition, leaderEpoch, maxPauseMs);
  }

  /** Lets the leaders commit again. If no high watermark has moved and the controller confirms that no leader has changed, passes the manifest to {@code taken}. */
  private void release(long id, BiConsumer<BackupManifest, Long> taken) {
    Backup backup = new Backup(image.requireClusterId(), id, port.wallClockMs());
    ask(
        requestsFor(partitions, ResumeCommits::new),
        released -> {
          if (fails(held) || fails(released)) { return; }
if (hasHighWatermarkMoved(released)) {
// A pause has timed out, so the offsets may not all be from the same instant.
failed.accept("the leaders have not all answered within %s ms; a node or the network is slow".formatted(roundMs));
return; }
Map<PartitionId, BackupManifest.PartitionRange> parts = partsOf(released);
          long holdMs = port.nowMs() - heldAt;
          port.decide(
                BackupChanges.confirmCut(image, id),
                answer -> {
                  if (answer instanceof ControllerResponse.Failed refusal) {
                    failed.accept(refusal.message());
                  } else {
                    history.failures = 0;
                    taken.accept(new BackupManifest(backup, image, parts), holdMs); } }); }); }

/** Returns whether any leader reported a different high watermark when it resumed than when it paused. */
private boolean hasHighWatermarkMoved(List<BackupResponse> released) {
for (int i = 0; i < partitions.size(); i++) {
LogOffsets atPause = (LogOffsets) held.get(i);
LogOffsets atResume = (LogOffsets) released.get(i);
if (atResume.highWatermark() != atPause.highWatermark()) { return true; } }
return false; }

  private Map<PartitionId, BackupManifest.PartitionRange> partsOf(List<BackupResponse> released) {
    Map<PartitionId, BackupManifest.PartitionRange> parts = new LinkedHashMap<>();
    for (int i = 0; i < partitions.size(); i++) {
      LogOffsets last = (LogOffsets) released.get(i);
      LogRange range =
          new LogRange(
              last.startOffset(), last.highWatermark(), BackupManifest.epochsIn(last.epochs()));
      parts.put(partitions.get(i), new BackupManifest.PartitionRange(range, last.stableOffset()));
    }
    return parts;
  }

  private List<ReplicaRequestRounds.AddressedRequest> requestsFor(
      List<PartitionId> asked, RequestFactory factory) {
    return asked.stream()
        .map(it -> ReplicaRequestRounds.AddressedRequest.toLeader(it, image, factory))
        .toList();
  }

  private void ask(
      List<ReplicaRequestRounds.AddressedRequest> requests, Consumer<List<BackupResponse>> done) {
    rounds.askOnce(requests, BackupResponse.class, settings.timeoutMs() + roundMs + slowMs, done);
  }

  /** Fails the attempt if any response has an error, and returns whether it did. */
  private boolean fails(List<BackupResponse> answers) {
    String problem = ReplicaRequestRounds.problemOf(partitions, answers, image);
    if (problem != null) {
      failed.accept(problem);
    }
    return problem != null;
  }
}
