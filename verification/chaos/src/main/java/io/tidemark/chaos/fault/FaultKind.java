package io.tidemark.chaos.fault;

import java.util.Locale;

/**
 * The kinds of fault that the chaos test can inject into a node. {@code CUT} is a network partition
 * between two nodes. {@code docs/internals/verification.md#the-chaos-test} describes each kind.
 */
public enum FaultKind {
  KILL(Component.PROCESS),
  RESTART(Component.PROCESS),
  PAUSE(Component.PROCESS),
  CHANGED_ADDRESS(Component.PROCESS),
  SILENT_HOST(Component.PROCESS),
  CUT(Component.LINK),
  CUT_ONE_WAY(Component.LINK),
  CLIENT_PACKET_LOSS(Component.CLIENTS),
  SLOW_DISK(Component.DISK),
  HANGING_DISK(Component.DISK),
  FULL_DISK(Component.DISK),
  SLOW_DNS(Component.DNS),
  BLOCKED_DISPATCHER(Component.DISPATCHER),
  CLOCK_JUMP(Component.CLOCK),
  BROKEN_LINK(Component.LINK),
  ONE_WAY_LINK(Component.LINK),
  DEAD_NODE(Component.PROCESS);

  /**
   * The component that a fault affects. Each component of a node has at most one fault at a time.
   */
  public enum Component {
    PROCESS,
    LINK,
    CLIENTS,
    DISK,
    DNS,
    DISPATCHER,
    CLOCK
  }

  private final Component component;

  FaultKind(Component component) {
    this.component = component;
  }

  public Component component() {
    return component;
  }

  /** Returns whether the node has a new IP address after this fault. */
  public boolean changesAddress() {
    return this == CHANGED_ADDRESS || this == SILENT_HOST;
  }

  /**
   * Returns whether the fault outlasts the timeouts of Akka's membership. Only nodes without a
   * downing provider have to survive it.
   */
  public boolean isLasting() {
    return this == BROKEN_LINK || this == ONE_WAY_LINK || this == DEAD_NODE;
  }

  /** Returns whether the node may shut down under this fault without failing the test. */
  boolean justifiesShutdown() {
    return component == Component.PROCESS
        || component == Component.LINK
        || component == Component.DISK;
  }

  /** Returns the name that {@code --faults} accepts, such as {@code slow-disk}. */
  @Override
  public String toString() {
    return name().toLowerCase(Locale.ROOT).replace('_', '-');
  }
}
