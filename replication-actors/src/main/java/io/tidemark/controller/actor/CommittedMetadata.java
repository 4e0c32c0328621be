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
import java.util.function.Consumer;

/** Applies the committed records of a quorum member's log to its image, with one read at a time. */
final class CommittedMetadata {
  /** The result of a read from disk; pass its batches to {@link #wasRead}. */
  record ReadCompleted(ByteBuffer batches, Throwable failure) implements ReplicaMessage.Local {}

  private static final int READ_BYTES = 1 << 20;

  private final ActorContext<ReplicaMessage> context;
  private final QuorumCore quorum;
  private final LogAccess log;
  private final Consumer<MetadataChange> observer;
  private MetadataImage image = MetadataImage.EMPTY;
  private boolean reading;

  CommittedMetadata(
      ActorContext<ReplicaMessage> context,
      QuorumCore quorum,
      LogAccess log,
      Consumer<MetadataChange> observer) {
    this.context = context;
    this.quorum = quorum;
    this.log = log;
    this.observer = observer;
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
    MetadataChange change = MetadataFeed.change(image, batches, quorum.highWatermark());
    apply(change);
    context.getSystem().classicSystem().getEventStream().publish(change);
  }

  void load(LogSnapshot snapshot) {
    apply(MetadataChange.to(MetadataSnapshot.load(snapshot.content(), snapshot.endOffset())));
  }

  private void apply(MetadataChange change) {
    image = change.after();
    observer.accept(change);
  }
}
