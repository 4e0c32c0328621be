package io.tidemark.internal.controller.member;

import static java.util.Objects.requireNonNull;

import io.tidemark.internal.log.QuorumLogSnapshot;
import io.tidemark.internal.metadata.MetadataBatchCodec;
import io.tidemark.internal.metadata.MetadataChange;
import io.tidemark.internal.metadata.MetadataImage;
import io.tidemark.internal.metadata.MetadataSnapshotCodec;
import io.tidemark.internal.quorum.QuorumCore;
import java.nio.ByteBuffer;

/**
 * Keeps a node's in-memory {@link MetadataImage} up to date by applying the records of the metadata
 * log as they are committed. At most one read of the log is in progress at a time.
 *
 * <p>Invariant: the image never goes back to an earlier offset. It can be ahead of the local log,
 * because records come directly from the quorum's leader while the local disk hangs or has failed.
 */
final class CommittedMetadataLoader {
  private static final int MAX_READ_BYTES = 1 << 20;

  private final QuorumCore quorum;
  private final ControllerPort port;
  private MetadataImage image;
  private boolean reading;

  CommittedMetadataLoader(QuorumCore quorum, ControllerPort port, MetadataImage applied) {
    this.quorum = quorum;
    this.port = port;
    this.image = applied;
    quorum.recordAppliedOffset(image.nextOffset());
  }

  MetadataImage image() {
    return image;
  }

  /**
   * Applies the committed records that are in memory, and returns whether the image has reached the
   * high watermark. If not, a read from disk is in progress.
   */
  boolean catchUp() {
    loadSnapshot(requireNonNull(quorum.log(), "commits follow the log's recovery").snapshot());
    long limit = quorum.highWatermark();
    while (!reading && image.nextOffset() < limit) {
      reading = true;
      ByteBuffer cached = port.read(image.nextOffset(), limit, MAX_READ_BYTES);
      if (cached != null) {
        handleReadCompleted(cached);
      }
    }
    return !reading;
  }

  void handleReadCompleted(ByteBuffer batches) {
    reading = false;
    apply(batches, quorum.highWatermark());
  }

  /** Applies the records below the limit, skipping those that the image already contains. */
  void apply(ByteBuffer batches, long limit) {
    apply(MetadataBatchCodec.applyBatches(image, batches, limit, port::decode), false);
  }

  /** Replaces the image with the snapshot's content, if the snapshot is newer. */
  void loadSnapshot(QuorumLogSnapshot snapshot) {
    if (snapshot.endOffset() > image.nextOffset()) {
      apply(
          MetadataChange.fromEmpty(
              MetadataSnapshotCodec.load(snapshot.content(), snapshot.endOffset(), port::decode)),
          true);
    }
  }

  private void apply(MetadataChange change, boolean isSnapshot) {
    image = change.after();
    quorum.recordAppliedOffset(image.nextOffset());
    port.publishMetadata(change, isSnapshot);
  }
}
