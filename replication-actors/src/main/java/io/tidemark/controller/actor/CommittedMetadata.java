package io.tidemark.controller.actor;

import akka.actor.typed.javadsl.ActorContext;
import io.tidemark.log.LogSnapshot;
import io.tidemark.metadata.MetadataChange;
import io.tidemark.metadata.MetadataFeed;
import io.tidemark.metadata.MetadataImage;
import io.tidemark.metadata.MetadataSnapshot;
import io.tidemark.quorum.QuorumCore;
import io.tidemark.replica.actor.LogAccess;
import io.tidemark.wire.ReplicaMessage;
import java.nio.ByteBuffer;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;

/**
 * Applies committed records to the node's image, with one read of the member's log at a time.
 *
 * <p>Invariant: the image never goes back. It may be ahead of the log, which may have been
 * recovered again, or may hang while records come from the leader.
 */
final class CommittedMetadata {
  /** The result of a read from disk; pass its batches to {@link #wasRead}. */
  record ReadCompleted(ByteBuffer batches, Throwable failure) implements ReplicaMessage.Local {}

  private static final int READ_BYTES = 1 << 20;

  private final ActorContext<ReplicaMessage> context;
  private final QuorumCore quorum;
  private final LogAccess log;
  private final Consumer<MetadataChange> observer;
  private final AtomicReference<MetadataImage> applied;
  private MetadataImage image;
  private boolean reading;

  CommittedMetadata(
      ActorContext<ReplicaMessage> context,
      QuorumCore quorum,
      LogAccess log,
      AtomicReference<MetadataImage> applied,
      Consumer<MetadataChange> observer) {
    this.context = context;
    this.quorum = quorum;
    this.log = log;
    this.observer = observer;
    this.applied = applied;
    this.image = applied.get();
    quorum.applied(image.nextOffset());
  }

  MetadataImage image() {
    return image;
  }

  /**
   * Returns whether the image has reached the high watermark. If not, {@link ReadCompleted}
   * follows.
   */
  boolean catchUp() {
    long limit = quorum.highWatermark();
    while (!reading && image.nextOffset() < limit) {
      ByteBuffer cached = log.cached(image.nextOffset(), limit, READ_BYTES);
      if (cached != null) {
        wasRead(cached);
      } else {
        reading = true;
        context.pipeToSelf(
            log.read(quorum.log(), image.nextOffset(), limit, READ_BYTES), ReadCompleted::new);
      }
    }
    return !reading;
  }

  void wasRead(ByteBuffer batches) {
    reading = false;
    apply(batches, quorum.highWatermark());
  }

  /** Skips the records that the image already has. */
  void apply(ByteBuffer batches, long limit) {
    MetadataChange change = MetadataFeed.change(image, batches, limit);
    apply(change);
    context.getSystem().classicSystem().getEventStream().publish(change);
  }

  void load(LogSnapshot snapshot) {
    if (snapshot.endOffset() > image.nextOffset()) {
      apply(MetadataChange.to(MetadataSnapshot.load(snapshot.content(), snapshot.endOffset())));
    }
  }

  private void apply(MetadataChange change) {
    image = change.after();
    applied.set(image);
    quorum.applied(image.nextOffset());
    observer.accept(change);
  }
}
