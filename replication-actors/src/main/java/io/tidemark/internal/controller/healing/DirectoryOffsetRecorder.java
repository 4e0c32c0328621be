package io.tidemark.internal.controller.healing;

import io.tidemark.internal.controller.decision.ControllerInput;
import io.tidemark.internal.controller.decision.MetadataBatchBuilder;
import io.tidemark.internal.format.Voter;
import io.tidemark.internal.metadata.MetadataImage;
import io.tidemark.internal.metadata.NodesImage;
import io.tidemark.internal.metadata.RegisteredBroker;
import io.tidemark.internal.protocol.controller.QuorumDescription;
import io.tidemark.internal.protocol.metadata.NodeState;
import java.util.Map;
import java.util.TreeMap;
import java.util.UUID;
import java.util.stream.Stream;

/**
 * Periodically writes to the metadata log how far each node's data directory has replicated that
 * log. If a node later starts with a shorter log, its disk must have been rolled back, for example
 * to a snapshot, and {@code StaleDirectoryCheck} keeps it from voting. Each record makes the log
 * longer, so the offsets also rise in an idle cluster.
 *
 * <p>Invariant: a recorded offset is committed and flushed in that directory, so its log never ends
 * below it again.
 */
final class DirectoryOffsetRecorder {
  private final long intervalNanos;
  private long nextRecordNanos;

  DirectoryOffsetRecorder(long intervalNanos) {
    this.intervalNanos = intervalNanos;
  }

  /**
   * Adds a record with the offset of each data directory, if the interval has elapsed or a node is
   * shutting down.
   */
  void recordIfDue(ControllerInput.Heal input, MetadataBatchBuilder changes, long nowNanos) {
    MetadataImage image = changes.image();
    // Record at once while a node shuts down. It may later form a majority with a rolled-back node,
    // and needs recent offsets to detect that.
    boolean isAnyLeaving =
        image.brokers().values().stream()
            .anyMatch(broker -> broker.shuttingDown() && !broker.fenced());
    if (nowNanos < nextRecordNanos && !isAnyLeaving) {
      return;
    }
    nextRecordNanos = nowNanos + intervalNanos;
    Map<UUID, Long> offsetsByDirectory = new TreeMap<>();
    Stream.concat(
            input.voters().stream().map(Voter::directoryId),
            image.brokers().values().stream()
                .filter(
                    broker ->
                        image.nodes().stateOf(broker.id()).mode() != NodeState.Mode.NO_STORAGE)
                .map(RegisteredBroker::directoryId))
        .forEach(
            directory -> offsetsByDirectory.put(directory, image.nodes().seenOffset(directory)));
    QuorumDescription quorum = input.quorum();
    Stream.concat(quorum.voters().stream(), quorum.observers().stream())
        .filter(
            member ->
                member.directoryId() != null
                    && offsetsByDirectory.containsKey(member.directoryId()))
        .forEach(
            member ->
                offsetsByDirectory.merge(
                    member.directoryId(),
                    Math.min(member.endOffset(), quorum.highWatermark()),
                    Math::max));
    changes.add(NodesImage.toDirectoriesSeen(offsetsByDirectory));
  }
}
