package io.tidemark.bench.chaos.fault;

import java.util.Locale;
import java.util.Set;

/**
 * One fault of an {@link FaultEpisode}.
 *
 * @param peer the other end of a link, which gets nothing from the node; otherwise unused
 * @param amountMs the delay of a flush or a look-up, or the jump of the clock; otherwise unused
 * @param startMs from the start of the episode
 * @param endMs the same
 */
public record ChaosFault(
    FaultKind kind, int node, int peer, long amountMs, long startMs, long endMs) {
  Set<Integer> nodes() {
    return kind.part() == FaultKind.Part.LINK ? Set.of(node, peer) : Set.of(node);
  }

  /** Short enough for the chart. */
  public String label() {
    return switch (kind) {
      case CUT -> "cut %s-%s".formatted(node, peer);
      case CUT_ONE_WAY -> "cut %s>%s".formatted(node, peer);
      case SLOW_DISK, SLOW_DNS -> "%s %s (%s ms)".formatted(kind, node, amountMs);
      case CLOCK_JUMP -> String.format(Locale.ROOT, "%s %d (%+d s)", kind, node, amountMs / 1_000);
      case KILL, RESTART, PAUSE, HANGING_DISK, FULL_DISK, BLOCKED_DISPATCHER -> kind + " " + node;
    };
  }

  @Override
  public String toString() {
    return String.format(Locale.ROOT, "%s for %.1f s", label(), (endMs - startMs) / 1e3);
  }
}
