package io.tidemark.bench.chaos.fault;

import java.util.Locale;

/** The faults of {@code bench chaos}. */
public enum FaultKind {
  KILL(Part.PROCESS),
  RESTART(Part.PROCESS),
  PAUSE(Part.PROCESS),
  CUT(Part.LINK),
  CUT_ONE_WAY(Part.LINK),
  SLOW_DISK(Part.DISK),
  HANGING_DISK(Part.DISK),
  FULL_DISK(Part.DISK),
  SLOW_DNS(Part.DNS),
  BLOCKED_DISPATCHER(Part.DISPATCHER),
  CLOCK_JUMP(Part.CLOCK);

  /** One part of a node has one fault at a time. */
  public enum Part {
    PROCESS,
    LINK,
    DISK,
    DNS,
    DISPATCHER,
    CLOCK
  }

  private final Part part;

  FaultKind(Part part) {
    this.part = part;
  }

  public Part part() {
    return part;
  }

  /** Returns whether other nodes may have to take its work over. If not, it counts as healthy. */
  boolean mayEndItsNode() {
    return part == Part.PROCESS || part == Part.LINK || part == Part.DISK;
  }

  /** Its name on the command line. */
  @Override
  public String toString() {
    return name().toLowerCase(Locale.ROOT).replace('_', '-');
  }
}
