package io.tidemark.chaos.fault;

import java.util.Locale;
import java.util.Set;

/**
 * Describes one fault that the chaos test injects: its kind, the affected node, and when it starts
 * and ends.
 *
 * @param peer for a network partition, the node that no longer receives data from {@code node}
 * @param amountMs the delay of a flush or DNS lookup, or the size of a clock jump
 * @param startMs when the fault begins, relative to the start of its {@link FaultEpisode}
 * @param endMs when the fault is removed, relative to the same start
 */
public record ChaosFault(
    FaultKind kind, int node, int peer, long amountMs, long startMs, long endMs) {
  Set<Integer> affectedNodes() {
    return kind.component() == FaultKind.Component.LINK ? Set.of(node, peer) : Set.of(node);
  }

  /**
   * Returns a description of the fault that is short enough for the chart, such as {@code kill 2}.
   */
  public String label() {
    return switch (kind) {
      case CLIENT_PACKET_LOSS -> kind.toString();
      case CUT -> "cut %s-%s".formatted(node, peer);
      case CUT_ONE_WAY -> "cut %s>%s".formatted(node, peer);
      case BROKEN_LINK -> "%s %s-%s".formatted(kind, node, peer);
      case ONE_WAY_LINK -> "%s %s>%s".formatted(kind, node, peer);
      case SLOW_DISK, SLOW_DNS -> "%s %s (%s ms)".formatted(kind, node, amountMs);
      case CLOCK_JUMP -> String.format(Locale.ROOT, "%s %d (%+d s)", kind, node, amountMs / 1_000);
      case KILL,
          DEAD_NODE,
          RESTART,
          PAUSE,
          CHANGED_ADDRESS,
          SILENT_HOST,
          HANGING_DISK,
          FULL_DISK,
          BLOCKED_DISPATCHER ->
          kind + " " + node;
    };
  }

  @Override
  public String toString() {
    return String.format(Locale.ROOT, "%s for %.1f s", label(), (endMs - startMs) / 1e3);
  }
}
