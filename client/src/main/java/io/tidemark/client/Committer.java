package io.tidemark.client;

import akka.Done;
import akka.NotUsed;
import akka.stream.javadsl.Flow;
import akka.stream.javadsl.Keep;
import akka.stream.javadsl.Sink;
import java.util.concurrent.CompletionStage;

/**
 * Commits offsets in batches. Each batch waits for the previous commit, and offsets that arrive
 * meanwhile go into the next batch. Delivery is at-least-once: after a failure, records without a
 * committed offset are read again. When the stream fails or is cancelled, the open batch is still
 * committed.
 *
 * <p>The stream fails if a partition's offsets come out of order or with a gap; see {@link
 * CommitterSettings#withGapsAllowed}.
 */
public final class Committer {
  private Committer() {}

  /** Emits each batch after it is committed. */
  public static Flow<CommittableOffset, CommittableOffsetBatch, NotUsed> batchFlow(
      CommitterSettings settings) {
    return Flow.<CommittableOffset>create()
        .via(new CommitBatcher(settings))
        .mapAsync(1, batch -> batch.commit().thenApply(done -> batch));
  }

  /** Emits one element for each committed batch. */
  public static Flow<CommittableOffset, Done, NotUsed> flow(CommitterSettings settings) {
    return batchFlow(settings).map(batch -> Done.getInstance());
  }

  /** Completes when all offsets are committed. Fails with the first commit that fails. */
  public static Sink<CommittableOffset, CompletionStage<Done>> sink(CommitterSettings settings) {
    return flow(settings).toMat(Sink.ignore(), Keep.right());
  }
}
