package io.tidemark.internal.controller.healing;

import io.tidemark.common.QuorumDescription;
import io.tidemark.internal.controller.decision.ControllerInput;
import io.tidemark.internal.controller.decision.MetadataBatchBuilder;
import io.tidemark.internal.log.Voter;
import io.tidemark.internal.metadata.MetadataImage;
import io.tidemark.internal.metadata.NodesImage;
import io.tidemark.internal.metadata.RegisteredBroker;
import io.tidemark.internal.protocol.metadata.NodeState;
import java.util.Map;
import java.util.TreeMap;
import java.util.UUID;
import java.util.stream.Stream;

/**
 * Records how much of the metadata log each directory has, so that an old copy of it is noticed.
 * Each record makes the log longer, so the offsets also rise in an idle cluster.
 *
 * <p>Invariant: a recorded offset is committed and flushed in that directory, so its log never ends
 * below it again.
 */
final class DirectoryOffsetRecorder {
  private final long intervalNanos;
  private long nextAt;

  DirectoryOffsetRecorder(long intervalNanos) {
    this.intervalNanos = intervalNanos;
  }

  void step(ControllerInput.Heal input, MetadataBatchBuilder changes, long now) {
    MetadataImage image = changes.image();
    // A node that stops may later form a majority with an old copy. It leaves with fresh offsets.
    boolean isAnyLeaving =
        image.brokers().values().stream().anyMatch(it -> it.shuttingDown() && !it.fenced());
    if (now < nextAt && !isAnyLeaving) {
      return;
    }
    nextAt = now + intervalNanos;
    Map<UUID, Long> seen = new TreeMap<>();
    Stream.concat(
            input.voters().stream().map(Voter::directoryId),
            image.brokers().values().stream()
                .filter(it -> image.nodes().of(it.id()).mode() != NodeState.Mode.NO_STORAGE)
                .map(RegisteredBroker::directoryId))
        .forEach(directory -> seen.put(directory, image.nodes().seenOffset(directory)));
    QuorumDescription quorum = input.quorum();
    Stream.concat(quorum.voters().stream(), quorum.observers().stream())
        .filter(it -> it.directoryId() != null && seen.containsKey(it.directoryId()))
        .forEach(
            it ->
                seen.merge(
                    it.directoryId(), Math.min(it.endOffset(), quorum.highWatermark()), Math::max));
    changes.add(NodesImage.recordOf(seen));
  }
}
