package io.tidemark.chaos.fault;

import java.util.Locale;

/**
 * The kinds of fault that the chaos test can inject into a node. {@code CUT} is a network partition
 * between two nodes. {@code docs/internals/chaos.md} describes each kind.
 */
public enum FaultKind {
  KILL(Part.PROCESS),
  RESTART(Part.PROCESS),
  PAUSE(Part.PROCESS),
  CHANGED_ADDRESS(Part.PROCESS),
  SILENT_HOST(Part.PROCESS),
  CUT(Part.LINK),
  CUT_ONE_WAY(Part.LINK),
  SLOW_DISK(Part.DISK),
  HANGING_DISK(Part.DISK),
  FULL_DISK(Part.DISK),
  SLOW_DNS(Part.DNS),
  BLOCKED_DISPATCHER(Part.DISPATCHER),
  CLOCK_JUMP(Part.CLOCK);

  /**
   * The component that a fault affects. Each component of a node has at most one fault at a time.
   */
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

  /** Returns whether the node has a new IP address after this fault. */
  public boolean changesAddress() {
    return this == CHANGED_ADDRESS || this == SILENT_HOST;
  }

  /** Returns whether the node may shut down under this fault without failing the test. */
  boolean mayEndItsNode() {
    return part == Part.PROCESS || part == Part.LINK || part == Part.DISK;
  }

  /** Returns the name that {@code --faults} accepts, such as {@code slow-disk}. */
  @Override
  public String toString() {
    return name().toLowerCase(Locale.ROOT).replace('_', '-');
  }
}
