package io.tidemark.internal.backup;

import static java.util.Objects.requireNonNull;

import io.tidemark.common.ErrorCode;
import io.tidemark.internal.backup.catalog.BackupManifest;
import io.tidemark.internal.backup.context.BackupPort;
import io.tidemark.internal.backup.context.BackupSettings;
import io.tidemark.internal.backup.context.ReplicaRequestRounds;
import io.tidemark.internal.controller.topic.TopicDeletion;
import io.tidemark.internal.metadata.MetadataImage;
import io.tidemark.internal.metadata.TopicImage;
import io.tidemark.internal.protocol.PartitionId;
import io.tidemark.internal.protocol.controller.ControllerResponse;
import io.tidemark.internal.protocol.replica.BackupRequest;
import io.tidemark.internal.protocol.replica.BackupRequest.DescribeLog;
import io.tidemark.internal.protocol.replica.BackupRequest.UploadRecords;
import io.tidemark.internal.protocol.replica.BackupResponse;
import io.tidemark.internal.protocol.replica.BackupResponse.LogOffsets;
import io.tidemark.internal.protocol.replica.BackupResponse.UploadProgress;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * Delays the deletion of a topic until its last records are in a backup. Uploads stop when a topic
 * is deleted, so an accidental deletion would otherwise lose everything since the previous backup.
 *
 * <p>The active controller answers the deletion request with a retriable error, and each retry
 * advances the work: find the partitions' end offsets, have them uploaded, take a backup, and
 * finally delete. If this work stalls or keeps failing, the controller rejects the deletion with an
 * error that is not retriable.
 *
 * <p>Invariant: a topic that this cluster currently backs up is deleted only when a complete backup
 * has the records up to the last stable offsets that its leaders reported when the deletion was
 * first requested. An operator can skip the backup by first setting the topic's {@code
 * retention-bytes} to 0.
 */
final class BackupBeforeTopicDeletion {
  /**
   * How many request timeouts to wait without progress while an upload fails or a partition is
   * unavailable.
   */
  private static final int TIMEOUTS_AFTER_FAILURE = 5;

  /**
   * How many request timeouts to wait without progress while nothing has failed. The rejection
   * should arrive before the client times out.
   */
  private static final int TIMEOUTS_FOR_BACKUP = 20;

  private static final class PendingDeletion {
    /**
     * The last stable offset that each leader first reported. Records written after that may be
     * deleted without a backup.
     */
    final Map<PartitionId, Long> endOffsets = new HashMap<>();

    final Set<PartitionId> uploaded = new HashSet<>();

    /**
     * Polls the backup that was started for this deletion; null as long as no new backup is needed.
     */
    @Nullable Supplier<ControllerResponse> backup;

    /** Whether a leader has reported records that no started backup may have. */
    boolean needsBackup;

    /** The highest number of partitions that the backup has found in the store. */
    long mostStoredPartitions;

    /** Why a leader failed in the last round of requests, or null if none did. */
    @Nullable String failure;

    /** Why the backup is not complete yet, for the error message after a timeout. */
    String waitReason = "the backup is not complete";

    /** Whether requests to the leaders or the metadata change are in flight. */
    boolean busy;

    /**
     * Whether the deletion was submitted to the controller, after which it must not be reported as
     * rejected.
     */
    boolean isSubmitted;

    long lastRequestMs;

    /** When the uploads or the backup last showed a sign of progress. */
    long lastProgressMs;

    /**
     * Creates the request for a partition's offsets or, once they are known, for the upload of its
     * records.
     */
    BackupRequest nextRequest(PartitionId partition, int leaderEpoch) {
      Long end = endOffsets.get(partition);
      return end == null
          ? new DescribeLog(partition, leaderEpoch)
          : new UploadRecords(partition, leaderEpoch, end);
    }
  }

  private final BackupPort port;
  private final ReplicaRequestRounds rounds;
  private final BackupSettings settings;
  private final Supplier<@Nullable BackupManifest> lastBackup;
  private final Function<List<PartitionId>, Supplier<ControllerResponse>> takeBackup;
  private final Map<UUID, PendingDeletion> pendingDeletions = new HashMap<>();

  /**
   * Creates an instance with no pending deletions.
   *
   * @param lastBackup supplies the newest complete backup, or null if none is known
   * @param takeBackup starts a backup that looks for all objects of the given partitions, and
   *     returns a supplier of its current state
   */
  BackupBeforeTopicDeletion(
      BackupPort port,
      ReplicaRequestRounds rounds,
      BackupSettings settings,
      Supplier<@Nullable BackupManifest> lastBackup,
      Function<List<PartitionId>, Supplier<ControllerResponse>> takeBackup) {
    this.port = port;
    this.rounds = rounds;
    this.settings = settings;
    this.lastBackup = lastBackup;
    this.takeBackup = takeBackup;
  }

  /**
   * Starts or advances the backup and deletion of a topic. Returns a retriable error while that
   * work continues, and a final error if it has stalled.
   *
   * @param deletion the requested deletion; null if a metadata change has overtaken the request
   */
  ControllerResponse handleDeletion(@Nullable TopicDeletion deletion) {
    long nowMs = port.nowMs();
    pendingDeletions.values().removeIf(it -> nowMs - it.lastRequestMs > abandonTimeoutMs());
    if (deletion == null) {
      return new ControllerResponse.Failed(
          ErrorCode.LEADER_NOT_AVAILABLE, "the topic has just changed; try again");
    }
    TopicImage topic = deletion.topic();
    PendingDeletion state = pendingDeletions.get(topic.id());
    if (state == null) {
      state = new PendingDeletion();
      state.lastProgressMs = nowMs;
      pendingDeletions.put(topic.id(), state);
    }
    state.lastRequestMs = nowMs;
    if (!state.isSubmitted && hasTimedOut(state)) {
      pendingDeletions.remove(topic.id());
      return new ControllerResponse.Failed(
          ErrorCode.INVALID_REQUEST,
          "topic '%s' was not deleted, because no backup has its last records: %s. Try again when backups work. To give up the records, first set the topic's retention-bytes to 0, with cleanup-policy = delete"
              .formatted(topic.name(), state.failure == null ? state.waitReason : state.failure));
    }
    if (!state.busy) {
      pollLeaders(deletion, state);
    }
    return new ControllerResponse.Failed(
        ErrorCode.REQUEST_TIMED_OUT,
        "the deletion of topic '%s' waits for the backup of its last records; try again"
            .formatted(topic.name()));
  }

  /**
   * Sends the next request to the leaders whose records are not uploaded yet, and proceeds to the
   * deletion when none is left.
   */
  private void pollLeaders(TopicDeletion deletion, PendingDeletion state) {
    MetadataImage image = port.image();
    List<PartitionId> partitions =
        image.partitionsOf(deletion.topic().name()).stream()
            .filter(it -> !state.uploaded.contains(it))
            .toList();
    state.busy = true;
    rounds.sendOnce(
        ReplicaRequestRounds.AddressedRequest.toLeaders(partitions, image, state::nextRequest),
        BackupResponse.class,
        settings.timeoutMs(),
        responses -> {
          state.busy = false;
          state.failure = null;
          for (int i = 0; i < partitions.size(); i++) {
            if (responses.get(i) instanceof LogOffsets log) {
              handleLogOffsets(partitions.get(i), log, state);
            } else if (responses.get(i) instanceof UploadProgress upload) {
              handleUploadProgress(partitions.get(i), upload, state);
            } else if (responses.get(i).error() == ErrorCode.REQUEST_TIMED_OUT) {
              // A timeout does not count as a failure, because the leader will either answer a
              // retry or be replaced.
              state.lastProgressMs = port.nowMs();
            } else {
              state.failure = image.nameOf(partitions.get(i)) + " is unavailable";
            }
          }
          if (state.needsBackup) {
            startBackup(deletion, state);
          }
          if (state.uploaded.size() == deletion.topic().partitions()
              && pendingDeletions.containsValue(state)) {
            deleteIfBackedUp(deletion, state);
          }
        });
  }

  /**
   * Records the offset up to which a partition must be uploaded, and starts a backup unless the
   * last one already has the partition's records.
   */
  private void handleLogOffsets(PartitionId id, LogOffsets log, PendingDeletion state) {
    state.endOffsets.put(id, log.stableOffset());
    state.lastProgressMs = port.nowMs();
    if (isBackedUp(id, log)) {
      state.uploaded.add(id);
    } else {
      state.needsBackup = true;
    }
  }

  private void handleUploadProgress(PartitionId id, UploadProgress upload, PendingDeletion state) {
    long endOffset =
        requireNonNull(
            state.endOffsets.get(id), "an upload is requested only for a known end offset");
    if (upload.uploadedOffset() >= endOffset) {
      state.uploaded.add(id);
      state.lastProgressMs = port.nowMs();
    } else if (upload.failure().isEmpty()) {
      state.lastProgressMs = port.nowMs();
    } else {
      state.failure = upload.failure();
    }
  }

  private void startBackup(TopicDeletion deletion, PendingDeletion state) {
    state.needsBackup = false;
    state.backup =
        takeBackup.apply(
            IntStream.range(0, deletion.topic().partitions())
                .mapToObj(it -> new PartitionId(deletion.topic().id(), it))
                .toList());
  }

  /** Returns whether the last backup has all committed records of the partition. */
  private boolean isBackedUp(PartitionId id, LogOffsets log) {
    BackupManifest last = lastBackup.get();
    BackupManifest.PartitionRange backedUp = last == null ? null : last.partitions().get(id);
    return log.highWatermark() == (backedUp == null ? 0 : backedUp.range().endOffset());
  }

  /**
   * Deletes the topic if its backup is complete or none was needed. Starts another backup if the
   * last one has failed or may lack records.
   */
  private void deleteIfBackedUp(TopicDeletion deletion, PendingDeletion state) {
    ControllerResponse backup = state.backup == null ? null : state.backup.get();
    if (backup instanceof ControllerResponse.Failed failed) {
      state.waitReason = failed.message();
      startBackup(deletion, state);
    } else if (backup instanceof ControllerResponse.BackupTaskState task && !task.done()) {
      state.waitReason = "the backup is " + task.progress().step();
      if (task.progress().done() > state.mostStoredPartitions) {
        state.mostStoredPartitions = task.progress().done();
        state.lastProgressMs = port.nowMs();
      }
    } else if (backup != null && hasOutdatedRanges(state)) {
      startBackup(deletion, state);
    } else {
      if (backup instanceof ControllerResponse.BackupTaskState task) {
        port.logInfo(
            "Topic '%s' is deleted. The backup of %s has its last records"
                .formatted(deletion.topic().name(), task.backups().get(0).time()));
      }
      state.busy = true;
      state.isSubmitted = true;
      port.submitChange(deletion.decision(), response -> state.busy = false);
    }
  }

  /**
   * Returns whether the last backup reused an older offset range for one of the topic's partitions,
   * because it was unavailable. Such a backup may lack the topic's last records.
   */
  private boolean hasOutdatedRanges(PendingDeletion state) {
    BackupManifest last = lastBackup.get();
    return last != null && state.uploaded.stream().anyMatch(last.older()::containsKey);
  }

  private boolean hasTimedOut(PendingDeletion state) {
    return port.nowMs() - state.lastProgressMs
        >= (state.failure != null
            ? abandonTimeoutMs()
            : TIMEOUTS_FOR_BACKUP * settings.timeoutMs());
  }

  /**
   * Returns how long a deletion may keep failing, or go without a retry from its client, before it
   * is abandoned.
   */
  private long abandonTimeoutMs() {
    return TIMEOUTS_AFTER_FAILURE * settings.timeoutMs();
  }
}
