package io.tidemark.client;

import akka.Done;
import akka.NotUsed;
import akka.japi.Pair;
import akka.stream.javadsl.Flow;
import akka.stream.javadsl.FlowWithContext;
import akka.stream.javadsl.Keep;
import akka.stream.javadsl.Sink;
import io.tidemark.internal.dispatch.ForeignStages;
import java.util.List;
import java.util.concurrent.CompletionStage;
import org.jspecify.annotations.Nullable;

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

  /**
   * Like {@link #batchFlow}, but for a stream that carries its offsets as context. The elements are
   * dropped, and each committed batch is emitted as a context.
   */
  public static <E, C extends Committable>
      FlowWithContext<E, C, NotUsed, CommittableOffsetBatch, NotUsed> flowWithOffsetContext(
          CommitterSettings settings) {
    return FlowWithContext.fromPairs(
        Flow.<Pair<E, C>>create()
            .mapConcat(pair -> offsetsOf(pair.second()))
            .via(batchFlow(settings))
            .map(batch -> Pair.create(NotUsed.getInstance(), batch)));
  }

  /** Like {@link #sink}, but for a stream that carries its offsets as context. */
  public static <E, C extends Committable>
      Sink<Pair<E, C>, CompletionStage<Done>> sinkWithOffsetContext(CommitterSettings settings) {
    return Committer.<E, C>flowWithOffsetContext(settings)
        .asFlow()
        .toMat(ForeignStages.detachSink(Sink.ignore()), Keep.right());
  }

  /** Returns the single offsets of an offset or a batch, so that each is checked for a gap. */
  static List<CommittableOffset> offsetsOf(@Nullable Committable committable) {
    return switch (committable) {
      case CommittableOffset offset -> List.of(offset);
      case CommittableOffsetBatch batch -> batch.unprocessedOffsets();
      case null, default ->
          throw new IllegalArgumentException(
              "cannot commit %s. Pass on the message's committableOffset(), or a CommittableOffsetBatch"
                  .formatted(committable));
    };
  }
}
