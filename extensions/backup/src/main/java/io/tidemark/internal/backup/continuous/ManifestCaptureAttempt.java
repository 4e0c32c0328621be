package io.tidemark.internal.backup.continuous;

import io.tidemark.common.Backup;
import io.tidemark.common.ErrorCode;
import io.tidemark.internal.backup.archive.format.LogRange;
import io.tidemark.internal.backup.catalog.BackupManifest;
import io.tidemark.internal.backup.context.BackupPort;
import io.tidemark.internal.backup.context.BackupSettings;
import io.tidemark.internal.backup.context.ReplicaRequestRounds;
import io.tidemark.internal.backup.context.ReplicaRequestRounds.RequestFactory;
import io.tidemark.internal.backup.decision.BackupChanges;
import io.tidemark.internal.log.index.LeaderEpochs;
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
    private final Map<PartitionId, Long> unavailableSinceMs = new HashMap<>();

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
  private final long startedAtMs;
  private final Consumer<String> onFailure;

  /**
   * How long each broker took to respond in the first round; empty if this attempt does not measure
   * it.
   */
  private final Map<Integer, Long> latenciesMs = new HashMap<>();

  private final List<BackupResponse> pauseResponses = new ArrayList<>();

  /**
   * The time that is added to timeouts and pauses for the slowest leader; 0 if no leader is slow.
   */
  private long slowLeaderAllowanceMs;

  private long pausedAtMs;

  ManifestCaptureAttempt(
      BackupPort port,
      ReplicaRequestRounds rounds,
      BackupSettings settings,
      AttemptHistory history,
      Consumer<String> onFailure) {
    this.port = port;
    this.rounds = rounds;
    this.settings = settings;
    this.history = history;
    this.onFailure =
        reason -> {
          history.failures++;
          onFailure.accept(reason);
        };
    this.image = port.image();
    this.startedAtMs = port.nowMs();
    this.partitions = new ArrayList<>(partitionsOf(image));
    this.roundMs = settings.roundMs(partitions.size());
  }

  /**
   * Returns the partitions that a complete manifest must contain: all except those that are still
   * being restored.
   */
  static List<PartitionId> partitionsOf(MetadataImage image) {
    return image.topicsByName().values().stream()
        .filter(it -> !image.backups().isDownloading(it.id()))
        .flatMap(it -> image.partitionsOf(it.name()).stream())
        .toList();
  }

  /**
   * Starts the attempt with the first round of requests, which checks that all leaders respond.
   *
   * @param backupIds supplies the backup's ID
   * @param onCaptured receives the manifest, and how long the high watermarks were paused, in ms
   */
  void start(LongSupplier backupIds, BiConsumer<BackupManifest, Long> onCaptured) {
    Consumer<List<BackupResponse>> next =
        described -> {
          if (!failOnError(dropUnavailablePartitions(described))) {
            pauseCommits(() -> resumeCommits(backupIds.getAsLong(), onCaptured));
          }
        };
    if (history.failures >= 2 || history.hadSlowLeaders || hasLongUnavailablePartition()) {
      rounds.sendTimed(
          requestsFor(partitions, DescribeLog::new),
          settings.timeoutMs() + roundMs,
          latenciesMs,
          next);
    } else {
      sendRound(requestsFor(partitions, DescribeLog::new), next);
    }
  }

  private boolean hasLongUnavailablePartition() {
    return history.unavailableSinceMs.values().stream().anyMatch(this::isUnavailableTooLong);
  }

  /**
   * Returns whether a partition that has been unavailable since this time should be left out of the
   * manifest.
   */
  private boolean isUnavailableTooLong(long sinceMs) {
    return startedAtMs - sinceMs >= UNAVAILABLE_TIMEOUTS * settings.timeoutMs();
  }

  /**
   * Records which partitions are unavailable, and drops those that have been so for too long from
   * this attempt. Returns the responses of the remaining partitions.
   */
  private List<BackupResponse> dropUnavailablePartitions(List<BackupResponse> responses) {
    List<PartitionId> targets = List.copyOf(partitions);
    Map<PartitionId, Long> before = Map.copyOf(history.unavailableSinceMs);
    List<BackupResponse> kept = new ArrayList<>();
    partitions.clear();
    history.unavailableSinceMs.clear();
    for (int i = 0; i < targets.size(); i++) {
      long sinceMs = before.getOrDefault(targets.get(i), startedAtMs);
      boolean isUnavailable = responses.get(i).error() != ErrorCode.NONE;
      if (isUnavailable) {
        history.unavailableSinceMs.put(targets.get(i), sinceMs);
      }
      if (!isUnavailable || !isUnavailableTooLong(sinceMs)) {
        partitions.add(targets.get(i));
        kept.add(responses.get(i));
      }
    }
    return kept;
  }

  private boolean hasSlowLeader(PartitionId id) {
    return latenciesMs.getOrDefault(image.requirePartition(id).leader(), 0L) > roundMs / 2;
  }

  /**
   * Asks the leaders to stop advancing their high watermarks, the slow leaders first, and then runs
   * {@code next}.
   */
  private void pauseCommits(Runnable next) {
    partitions.sort(Comparator.comparing(it -> !hasSlowLeader(it)));
    int slowCount = (int) partitions.stream().filter(this::hasSlowLeader).count();
    history.hadSlowLeaders = slowCount > 0;
    slowLeaderAllowanceMs = slowCount == 0 ? 0 : 2 * Collections.max(latenciesMs.values());
    pausedAtMs = port.nowMs();
    sendRound(
        requestsFor(
            partitions.subList(0, slowCount), pauseRequestFactory(roundMs + slowLeaderAllowanceMs)),
        first -> {
          pauseResponses.addAll(first);
          sendRound(
              requestsFor(
                  partitions.subList(slowCount, partitions.size()), pauseRequestFactory(roundMs)),
              others -> {
                pauseResponses.addAll(others);
                next.run();
              });
        });
  }

  private static RequestFactory pauseRequestFactory(long maxPauseMs) {
    return (partition, leaderEpoch) -> new PauseCommits(partition, leaderEpoch, maxPauseMs);
  }

  /**
   * Lets the leaders commit again. If no high watermark has moved and the controller confirms that
   * no leader has changed, passes the manifest to {@code onCaptured}.
   */
  private void resumeCommits(long backupId, BiConsumer<BackupManifest, Long> onCaptured) {
    Backup backup = new Backup(image.requireClusterId(), backupId, port.wallClockMs());
    sendRound(
        requestsFor(partitions, ResumeCommits::new),
        resumeResponses -> {
          if (failOnError(pauseResponses) || failOnError(resumeResponses)) {
            return;
          }
          if (hasHighWatermarkMoved(resumeResponses)) {
            // A pause has timed out, so the offsets may not all be from the same instant.
            onFailure.accept(
                "the leaders have not all answered within %s ms; a node or the network is slow"
                    .formatted(roundMs));
            return;
          }
          Map<PartitionId, BackupManifest.PartitionRange> ranges = rangesOf(resumeResponses);
          long commitPauseMs = port.nowMs() - pausedAtMs;
          port.submitChange(
              BackupChanges.confirmManifest(image, backupId),
              response -> {
                if (response instanceof ControllerResponse.Failed rejection) {
                  onFailure.accept(rejection.message());
                } else {
                  history.failures = 0;
                  onCaptured.accept(new BackupManifest(backup, image, ranges), commitPauseMs);
                }
              });
        });
  }

  /**
   * Returns whether any leader reported a different high watermark when it resumed than when it
   * paused.
   */
  private boolean hasHighWatermarkMoved(List<BackupResponse> resumeResponses) {
    for (int i = 0; i < partitions.size(); i++) {
      LogOffsets atPause = (LogOffsets) pauseResponses.get(i);
      LogOffsets atResume = (LogOffsets) resumeResponses.get(i);
      if (atResume.highWatermark() != atPause.highWatermark()) {
        return true;
      }
    }
    return false;
  }

  private Map<PartitionId, BackupManifest.PartitionRange> rangesOf(
      List<BackupResponse> resumeResponses) {
    Map<PartitionId, BackupManifest.PartitionRange> ranges = new LinkedHashMap<>();
    for (int i = 0; i < partitions.size(); i++) {
      LogOffsets offsets = (LogOffsets) resumeResponses.get(i);
      LogRange range =
          new LogRange(
              offsets.startOffset(),
              offsets.highWatermark(),
              LeaderEpochs.decode(offsets.epochs()));
      ranges.put(
          partitions.get(i), new BackupManifest.PartitionRange(range, offsets.stableOffset()));
    }
    return ranges;
  }

  private List<ReplicaRequestRounds.AddressedRequest> requestsFor(
      List<PartitionId> targets, RequestFactory factory) {
    return ReplicaRequestRounds.AddressedRequest.toLeaders(targets, image, factory);
  }

  private void sendRound(
      List<ReplicaRequestRounds.AddressedRequest> requests, Consumer<List<BackupResponse>> done) {
    rounds.sendOnce(
        requests,
        BackupResponse.class,
        settings.timeoutMs() + roundMs + slowLeaderAllowanceMs,
        done);
  }

  /** Fails the attempt if any response has an error, and returns whether it did. */
  private boolean failOnError(List<BackupResponse> responses) {
    String problem = ReplicaRequestRounds.describeFirstError(partitions, responses, image);
    if (problem != null) {
      onFailure.accept(problem);
    }
    return problem != null;
  }
}
