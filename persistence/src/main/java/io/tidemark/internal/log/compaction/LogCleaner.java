package io.tidemark.internal.log.compaction;

/**
 * One pass over a log, in short steps: first {@link MarkPhase}, then {@link SweepPhase}. The caller
 * decides between them whether the sweep is worth its writes, and may drop the pass after any step.
 *
 * <p>Steps may run on any thread, but only one at a time.
 */
public final class LogCleaner {
  private final CompactionPassPlan plan;
  private final CleanerSizes sizes;
  private final ReplacedRecords replaced;

  /** Created by the first step, and dropped after the last one, because its map is large. */
  private MarkPhase mark;

  private SweepPhase sweep;

  public LogCleaner(CompactionPassPlan plan, CleanerSizes sizes) {
    this.plan = plan;
    this.sizes = sizes;
    this.replaced = new ReplacedRecords(sizes.marks());
  }

  public CompactionPassPlan plan() {
    return plan;
  }

  /**
   * Reads at most once.
   *
   * @param source reads the log in the state of the plan
   * @param wallClockMs ms since the epoch
   * @throws RuntimeException when the log is unreadable; the pass cannot continue
   */
  public CleanerProgress step(BatchSource source, long wallClockMs) {
    if (sweep != null) {
      return sweep.step(source, wallClockMs);
    }
    if (mark == null) {
      mark = new MarkPhase(plan, sizes, replaced);
    }
    CleanerProgress progress = mark.step(source);
    if (progress instanceof CleanerProgress.Marked marked) {
      sweep = new SweepPhase(plan, sizes, replaced, marked.firstDirty(), mark.keepsProducer());
      mark = null;
    }
    return progress;
  }
}
