package io.tidemark.client;

import akka.Done;
import akka.NotUsed;
import akka.stream.javadsl.Flow;
import akka.stream.javadsl.Keep;
import akka.stream.javadsl.Sink;
import io.tidemark.internal.dispatch.ForeignStages;
import java.util.concurrent.CompletionStage;

/**
 * Provides stream stages that commit offsets in batches. See {@link Consumer} for an example.
 *
 * <p>Only one commit is in progress at a time, and offsets that arrive meanwhile join the next
 * batch. The open batch is committed even if the stream fails or is cancelled. Delivery is
 * at-least-once, because records without a committed offset are read again after a failure.
 *
 * <p>Committing an offset too early could skip unprocessed records, so the stream fails if a
 * partition's offsets arrive out of order or with a gap. If the stream drops messages on purpose,
 * use {@link CommitterSettings#withGapsAllowed}.
 */
public final class Committer {
  private Committer() {}

  /**
   * Returns a flow that emits each batch after committing it. A failed commit fails the stream with
   * {@link GroupException}.
   */
  public static Flow<CommittableOffset, CommittableOffsetBatch, NotUsed> batchFlow(
      CommitterSettings settings) {
    return Flow.<CommittableOffset>create()
        .via(new CommitBatcher(settings))
        .mapAsync(1, batch -> batch.commit().thenApply(done -> batch));
  }

  /** Like {@link #batchFlow}, but emits {@code Done} for each committed batch. */
  public static Flow<CommittableOffset, Done, NotUsed> flow(CommitterSettings settings) {
    return batchFlow(settings).map(batch -> Done.getInstance());
  }

  /**
   * Returns a sink whose stage completes when the stream has ended and all offsets are committed.
   * The stage fails if the stream or a commit fails.
   */
  public static Sink<CommittableOffset, CompletionStage<Done>> sink(CommitterSettings settings) {
    return flow(settings).toMat(ForeignStages.detachSink(Sink.ignore()), Keep.right());
  }
}
