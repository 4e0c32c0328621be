package io.tidemark.client;

import akka.Done;
import akka.NotUsed;
import akka.stream.javadsl.Flow;
import akka.stream.javadsl.Keep;
import akka.stream.javadsl.Sink;
import java.time.Duration;
import java.util.concurrent.CompletionStage;

/**
 * Commits offsets in batches. Each batch waits for the previous commit, and offsets that arrive
 * meanwhile go into the next batch. Delivery is at-least-once: after a failure, records without a
 * committed offset are read again.
 */
public final class Committer {
  /** While a commit is in progress, up to this many times {@code max-batch} offsets may wait. */
  private static final int MAX_WAITING = 100;

  /** A commit costs the nodes as much as thousands of records that are read. */
  private static final Duration BETWEEN_COMMITS = Duration.ofMillis(20);

  private Committer() {}

  /** Emits each batch after it is committed. */
  public static Flow<CommittableOffset, CommittableOffsetBatch, NotUsed> batchFlow(
      CommitterSettings settings) {
    return Flow.<CommittableOffset>create()
        .groupedWithin(settings.maxBatch(), settings.maxInterval())
        .map(CommittableOffsetBatch::of)
        .batch(MAX_WAITING, batch -> batch, CommittableOffsetBatch::and)
        .throttle(1, BETWEEN_COMMITS)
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
