package io.tidemark.internal.backup.restore;

import org.jspecify.annotations.Nullable;
import io.tidemark.common.BackupProgress;
import io.tidemark.internal.archive.format.LogRange;
import io.tidemark.internal.backup.context.BackupPort;
import io.tidemark.internal.backup.context.BackupSettings;
import io.tidemark.internal.backup.context.ReplicaRequestRounds;
import io.tidemark.internal.catalog.BackupLogReader;
import io.tidemark.internal.catalog.BackupManifest;
import io.tidemark.internal.controller.recovery.BackupChanges;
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
   * @param lost names a missing or damaged object; null for none
   */
  record Poll(String step, boolean retrying, @Nullable String lost, long pauseMs) {}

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
  private final TieredObjectCopier tieredCopier;
  private final Set<UUID> opening = new HashSet<>();
  private final long total;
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
    this.tieredCopier = new TieredObjectCopier(port, restore);
    Collection<PartitionId> all =
        restore.whole()
            ? manifest.partitions().keySet()
            : manifest.metadata().partitionsOf(restore.copy().topic());
    this.total =
        all.stream()
            .map(it -> manifest.requirePartition(it).range())
            .mapToLong(it -> it.end() - it.start())
            .sum();
    this.remainingOffsets = total;
  }

  BackupProgress progress(String step) {
    return new BackupProgress(step, total - remainingOffsets, total);
  }

  /** Asks the live replicas of all topics that are being restored for their progress, and passes the result to {@code done}. */
  void step(Consumer<Poll> done) {
    MetadataImage image = port.image();
    List<TopicImage> topics =
        image.topicsByName().values().stream()
            .filter(it -> image.backups().fills(it.id()))
            .toList();
    List<ReplicaRequestRounds.AddressedRequest> questions = new ArrayList<>();
    for (TopicImage topic : topics) {
      for (PartitionId id : image.partitionsOf(topic.name())) {
        BackupRequest request = new DescribeRestore(id, image.requirePartition(id).leaderEpoch());
        BackupChanges.liveReplicas(id, image)
            .forEach(it -> questions.add(new ReplicaRequestRounds.AddressedRequest(it, request)));
      }
    }
    long pauseMs = settings.roundMs(questions.size());
    rounds.ask(
        questions,
        BackupResponse.class,
        settings.timeoutMs() + pauseMs,
        answers -> done.accept(answered(image, topics, answers.iterator(), pauseMs / 2)));
  }

  /** Sums up the replicas' progress, and requests leader elections for the topics that are completely restored. */
  private Poll answered(
      MetadataImage image,
      List<TopicImage> topics,
      Iterator<BackupResponse> answers,
      long pauseMs) {
    String step = "reading the backup";
    boolean retrying = false;
    String lost = null;
    long left = 0;
    for (TopicImage topic : topics) {
      boolean complete = true;
      for (PartitionId id : image.partitionsOf(topic.name())) {
        LogRange range =
            manifest.requirePartition(BackupLogReader.sourceOf(id, restore, manifest)).range();
        List<Integer> live = BackupChanges.liveReplicas(id, image);
        long slowest = live.isEmpty() ? 0 : range.end();
        complete &= !live.isEmpty();
        if (live.isEmpty()) {
          step = "waiting for a node with a replica of " + image.nameOf(id);
          retrying = false;
        }
        for (int broker : live) {
          RestoreProgress answer =
              answers.next() instanceof RestoreProgress reported
                  ? reported
                  : RestoreProgress.copyingAt(0);
          complete &= answer.complete();
          slowest = Math.min(slowest, answer.endOffset());
          if (answer.lost()) {
            lost =
                "broker %s cannot restore %s: %s"
                    .formatted(broker, image.nameOf(id), answer.failure());
          } else if (!answer.complete() && !answer.failure().isEmpty()) {
            step = "broker %s retries, because %s".formatted(broker, answer.failure());
            retrying = true;
          }
        }
        left += range.end() - Math.max(range.start(), slowest);
      }
      if (complete
          && BackupLogReader.staysTiered(topic.id(), restore, manifest)
          && !tieredCopier.haveCopied(topic)) {
        step = tieredCopier.step();
        retrying = tieredCopier.isRetrying();
        if (lost == null) { lost = tieredCopier.lost(); }
      } else if (complete && opening.size() < MAX_OPENING && opening.add(topic.id())) {
        port.decide(BackupChanges.open(topic, image), answer -> opening.remove(topic.id()));
      }
    }
    remainingOffsets = Math.min(remainingOffsets, left);
    return new Poll(step, retrying, lost, pauseMs);
  }
}
