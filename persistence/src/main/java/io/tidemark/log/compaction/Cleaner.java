package io.tidemark.log.compaction;

/**
 * One pass over a log, in short steps: first {@link Mark}, then {@link Sweep}. The caller decides
 * between them whether the sweep is worth its writes, and may drop the pass after any step.
 *
 * <p>Steps may run on any thread, but only one at a time.
 */
public final class Cleaner {
  private final PassPlan plan;
  private final CleanerSizes sizes;
  private final ReplacedRecords replaced;

  /** Created by the first step, and dropped after the last one, because its map is large. */
  private Mark mark;

  private Sweep sweep;

  public Cleaner(PassPlan plan, CleanerSizes sizes) {
    this.plan = plan;
    this.sizes = sizes;
    this.replaced = new ReplacedRecords(sizes.marks());
  }

  public PassPlan plan() {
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
      mark = new Mark(plan, sizes, replaced);
    }
    CleanerProgress progress = mark.step(source);
    if (progress instanceof CleanerProgress.Marked marked) {
      sweep = new Sweep(plan, sizes, replaced, marked.firstDirty(), mark.keepsProducer());
      mark = null;
    }
    return progress;
  }
}
