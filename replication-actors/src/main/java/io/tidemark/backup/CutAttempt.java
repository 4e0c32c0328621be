package io.tidemark.backup;

import io.tidemark.archive.LogRange;
import io.tidemark.catalog.Cut;
import io.tidemark.common.Backup;
import io.tidemark.common.BackupStatus;
import io.tidemark.controller.BackupChanges;
import io.tidemark.metadata.MetadataImage;
import io.tidemark.protocol.BackupRequest.Kind;
import io.tidemark.protocol.BackupResponse;
import io.tidemark.protocol.ControllerResponse;
import io.tidemark.protocol.PartitionId;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.Supplier;

/**
 * One attempt to find the committed ends of all partitions at one instant. It asks all leaders
 * three times, and then commits a record:
 *
 * <ol>
 *   <li>It checks that all of them answer. Otherwise a dead one would delay all commits in vain.
 *   <li>They hold their high watermarks, and answer with them.
 *   <li>When all have answered, they answer with their high watermarks again, and release them.
 * </ol>
 *
 * <p>Invariant: a high watermark never decreases within an epoch. So if each leader gave the same
 * one twice, all had those values between the last two rounds. No clocks are compared.
 */
final class CutAttempt {

  private final BackupPort port;
  private final Rounds rounds;
  private final BackupSettings settings;
  private final MetadataImage image;
  private final List<PartitionId> partitions;
  private final long timeoutMs;
  private final Consumer<String> failed;
  private long heldAt;

  CutAttempt(BackupPort port, Rounds rounds, BackupSettings settings, Consumer<String> failed) {
    this.port = port;
    this.rounds = rounds;
    this.settings = settings;
    this.failed = failed;
    this.image = port.image();
    this.partitions =
        image.topicsByName().values().stream()
            .filter(it -> !image.backups().fills(it.id()))
            .flatMap(it -> image.partitionsOf(it.name()).stream())
            .toList();
    this.timeoutMs = settings.timeoutMs() + settings.roundMs(partitions.size());
  }

  /**
   * @param status for the record that confirms the cut
   * @param taken gets the cut, and how long it has held the high watermarks in ms
   */
  void start(Supplier<BackupStatus> status, BiConsumer<Cut, Long> taken) {
    ask(
        Kind.DESCRIBE,
        described -> {
          if (!fails(described)) {
            heldAt = port.nowMs();
            ask(Kind.HOLD, held -> release(held, status, taken));
          }
        });
  }

  private void release(
      List<BackupResponse> held, Supplier<BackupStatus> status, BiConsumer<Cut, Long> taken) {
    Backup backup = new Backup(image.clusterId(), image.nextOffset(), port.wallClockMs());
    ask(
        Kind.RELEASE,
        released -> {
          Map<PartitionId, Cut.Part> parts =
              fails(held) || fails(released) ? null : partsOf(held, released);
          long holdMs = port.nowMs() - heldAt;
          if (parts != null) {
            port.decide(
                BackupChanges.confirmCut(image, status.get()),
                answer -> {
                  if (answer instanceof ControllerResponse.Failed refusal) {
                    failed.accept(refusal.message());
                  } else {
                    taken.accept(new Cut(backup, image, parts), holdMs);
                  }
                });
          }
        });
  }

  private Map<PartitionId, Cut.Part> partsOf(
      List<BackupResponse> held, List<BackupResponse> released) {
    Map<PartitionId, Cut.Part> parts = new LinkedHashMap<>();
    for (int i = 0; i < partitions.size(); i++) {
      BackupResponse last = released.get(i);
      if (last.highWatermark() != held.get(i).highWatermark()) {
        failed.accept(
            "the leaders have not all answered within %d ms; a node or the network is slow"
                .formatted(settings.roundMs(partitions.size())));
        return null;
      }
      LogRange range =
          new LogRange(last.startOffset(), last.highWatermark(), Cut.epochsIn(last.epochs()));
      parts.put(partitions.get(i), new Cut.Part(range, last.stableOffset()));
    }
    return parts;
  }

  private void ask(Kind kind, Consumer<List<BackupResponse>> done) {
    long holdMs = settings.roundMs(partitions.size());
    rounds.askOnce(
        partitions.stream().map(it -> Rounds.Question.toLeader(it, image, kind, holdMs)).toList(),
        BackupResponse.class,
        timeoutMs,
        done);
  }

  private boolean fails(List<BackupResponse> answers) {
    String problem = Rounds.problemOf(partitions, answers, image);
    if (problem != null) {
      failed.accept(problem);
    }
    return problem != null;
  }
}
