package io.tidemark.internal.log.compaction;

import org.jspecify.annotations.Nullable;

/**
 * Runs one compaction pass over a replica's log. {@link MarkPhase} first finds the records that
 * later ones with the same key supersede, and {@link SweepPhase} then produces new batches without
 * them.
 *
 * <p>The work is divided into short steps, so that the replica can pace it or abandon it at any
 * point. In particular, the replica can skip the second phase if too little would be removed to
 * justify rewriting the log.
 *
 * <p>Steps may run on any thread, but only one at a time.
 */
public final class LogCompactor {
  private final CompactionPassPlan plan;
  private final CompactionSizes sizes;
  private final ReplacedRecords replaced;

  /** The first phase while it runs, and otherwise null, because its key map takes much memory. */
  private @Nullable MarkPhase markPhase;

  /** The second phase, or null until the first one is complete. */
  private @Nullable SweepPhase sweepPhase;

  public LogCompactor(CompactionPassPlan plan, CompactionSizes sizes) {
    this.plan = plan;
    this.sizes = sizes;
    this.replaced = new ReplacedRecords(sizes.replacedRecordsBytes());
  }

  public CompactionPassPlan plan() {
    return plan;
  }

  /**
   * Runs the next step of the pass, which reads from the source at most once.
   *
   * @param source reads the log as it was when the plan was made
   * @param wallClockMs the current time, in ms since the epoch
   * @throws RuntimeException when the log is unreadable; the pass cannot continue
   */
  public CompactionStepResult step(BatchSource source, long wallClockMs) {
    if (sweepPhase != null) {
      return sweepPhase.step(source, wallClockMs);
    }
    if (markPhase == null) {
      markPhase = new MarkPhase(plan, sizes, replaced);
    }
    CompactionStepResult progress = markPhase.step(source);
    if (progress instanceof CompactionStepResult.Marked marked) {
      // A full bit set must not leave a part of the records that one deletion supersedes, because
      // journal queries tell from one of them whether all are still there. So the keys are kept.
      SweepPhase.Superseded superseded =
          new SweepPhase.Superseded(
              replaced, marked.isPartial() ? markPhase::isReplacedInLastRound : _ -> false);
      sweepPhase =
          new SweepPhase(
              plan,
              sizes,
              superseded,
              marked.firstDirtyOffset(),
              markPhase.producerHeadersToKeep());
      markPhase = null;
    }
    return progress;
  }
}
