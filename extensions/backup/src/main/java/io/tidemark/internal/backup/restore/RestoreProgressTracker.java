package io.tidemark.internal.backup.restore;

import io.tidemark.common.BackupProgress;
import io.tidemark.internal.backup.archive.format.LogRange;
import io.tidemark.internal.backup.catalog.BackupLogReader;
import io.tidemark.internal.backup.catalog.BackupManifest;
import io.tidemark.internal.backup.context.BackupPort;
import io.tidemark.internal.backup.context.BackupSettings;
import io.tidemark.internal.backup.context.ReplicaRequestRounds;
import io.tidemark.internal.backup.decision.BackupChanges;
import io.tidemark.internal.metadata.MetadataImage;
import io.tidemark.internal.metadata.TopicImage;
import io.tidemark.internal.protocol.PartitionId;
import io.tidemark.internal.protocol.metadata.RestoreState;
import io.tidemark.internal.protocol.replica.BackupRequest;
import io.tidemark.internal.protocol.replica.BackupRequest.DescribeRestore;
import io.tidemark.internal.protocol.replica.BackupResponse;
import io.tidemark.internal.protocol.replica.BackupResponse.RestoreProgress;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashSet;
import java.util.Iterator;
import java.util.List;
import java.util.Set;
import java.util.UUID;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Polls the replicas that are downloading a backup during a restore, and reports their progress.
 * When all live replicas of a topic have their complete logs, it asks the controller to elect the
 * topic's first leaders, so that clients never see a partly restored topic. Replicas that are down
 * catch up from the leaders later.
 */
final class RestoreProgressTracker {

  /**
   * The result of polling the replicas once.
   *
   * @param retrying whether {@code step} describes a failure that is being retried
   * @param lossMessage names a missing or damaged object; null for none
   */
  record PollResult(String step, boolean retrying, @Nullable String lossMessage, long pauseMs) {}

  /**
   * The maximum number of topics whose first elections are requested at once, so that they do not
   * fill the controller's queue of pending replies.
   */
  private static final int MAX_OPENING = 100;

  private final BackupPort port;
  private final ReplicaRequestRounds rounds;
  private final BackupSettings settings;
  private final BackupManifest manifest;
  private final RestoreState restore;
  private final Set<UUID> opening = new HashSet<>();
  private final long totalOffsets;
  private long remainingOffsets;

  RestoreProgressTracker(
      BackupPort port,
      ReplicaRequestRounds rounds,
      BackupSettings settings,
      BackupManifest manifest) {
    this.port = port;
    this.rounds = rounds;
    this.settings = settings;
    this.manifest = manifest;
    this.restore = port.image().backups().restore();
    Collection<PartitionId> all =
        restore.coversWholeCluster()
            ? manifest.partitions().keySet()
            : manifest.metadata().partitionsOf(restore.copy().topic());
    this.totalOffsets =
        all.stream()
            .map(it -> manifest.requirePartition(it).range())
            .mapToLong(it -> it.endOffset() - it.startOffset())
            .sum();
    this.remainingOffsets = totalOffsets;
  }

  BackupProgress progress(String step) {
    return new BackupProgress(step, totalOffsets - remainingOffsets, totalOffsets);
  }

  /**
   * Asks the live replicas of all topics that are being restored for their progress, and passes the
   * result to {@code done}.
   */
  void poll(Consumer<PollResult> done) {
    MetadataImage image = port.image();
    List<TopicImage> topics =
        image.topicsByName().values().stream()
            .filter(it -> image.backups().isDownloading(it.id()))
            .toList();
    List<ReplicaRequestRounds.AddressedRequest> requests = new ArrayList<>();
    for (TopicImage topic : topics) {
      for (PartitionId id : image.partitionsOf(topic.name())) {
        BackupRequest request = new DescribeRestore(id, image.requirePartition(id).leaderEpoch());
        BackupChanges.liveReplicas(id, image)
            .forEach(it -> requests.add(new ReplicaRequestRounds.AddressedRequest(it, request)));
      }
    }
    long pauseMs = settings.roundMs(requests.size());
    rounds.sendWithRetries(
        requests,
        BackupResponse.class,
        settings.timeoutMs() + pauseMs,
        responses ->
            done.accept(handleResponses(image, topics, responses.iterator(), pauseMs / 2)));
  }

  /**
   * Sums up the replicas' progress, and requests leader elections for the topics that are
   * completely restored.
   */
  private PollResult handleResponses(
      MetadataImage image,
      List<TopicImage> topics,
      Iterator<BackupResponse> responses,
      long pauseMs) {
    String step = "reading the backup";
    boolean retrying = false;
    String lossMessage = null;
    long offsetsLeft = 0;
    for (TopicImage topic : topics) {
      boolean complete = true;
      for (PartitionId id : image.partitionsOf(topic.name())) {
        LogRange range =
            manifest.requirePartition(BackupLogReader.sourceOf(id, restore, manifest)).range();
        List<Integer> live = BackupChanges.liveReplicas(id, image);
        long minEndOffset = live.isEmpty() ? 0 : range.endOffset();
        complete &= !live.isEmpty();
        if (live.isEmpty()) {
          step = "waiting for a node with a replica of " + image.nameOf(id);
          retrying = false;
        }
        for (int broker : live) {
          RestoreProgress response =
              responses.next() instanceof RestoreProgress reported
                  ? reported
                  : RestoreProgress.copyingAt(0);
          complete &= response.complete();
          minEndOffset = Math.min(minEndOffset, response.endOffset());
          if (response.lost()) {
            lossMessage =
                "broker %s cannot restore %s: %s"
                    .formatted(broker, image.nameOf(id), response.failure());
          } else if (!response.complete() && !response.failure().isEmpty()) {
            step = "broker %s retries, because %s".formatted(broker, response.failure());
            retrying = true;
          }
        }
        offsetsLeft += range.endOffset() - Math.max(range.startOffset(), minEndOffset);
      }
      if (complete && opening.size() < MAX_OPENING && opening.add(topic.id())) {
        port.submitChange(
            BackupChanges.openTopic(topic, image), response -> opening.remove(topic.id()));
      }
    }
    remainingOffsets = Math.min(remainingOffsets, offsetsLeft);
    return new PollResult(step, retrying, lossMessage, pauseMs);
  }
}
