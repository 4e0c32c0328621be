package io.tidemark.management.internal.status;

import java.util.Comparator;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * How far a consumer group is behind, in total and in each partition, as the dashboard and the
 * metrics show it.
 *
 * @param coordinator the ID of the node that coordinates the group, or −1 if the coordinator does
 *     not respond. The group then has no members, and the committed offsets are the last known ones
 * @param lag the sum over all partitions, which is unknown if one partition's lag is
 * @param minLag the sum over the partitions whose lag is known
 * @param stalledMs the longest time for which a partition has had unread records but no commit, or
 *     0 while that is below {@code tidemark.management.group-stalled-after}
 * @param state the worst state of any partition
 */
public record GroupLag(
    String id,
    int coordinator,
    List<String> members,
    Figure lag,
    long minLag,
    long stalledMs,
    State state,
    List<Position> partitions) {
  public static final int NO_COORDINATOR = -1;

  /** The condition of a group in a partition, with the worst first. */
  public enum State {
    /** Records are waiting, and a consumer that runs or keeps restarting commits nothing. */
    STALLED,
    /** The committed offset is beyond the log's end. */
    BEYOND_END,
    /** The partition's leader or the group's coordinator does not respond. */
    UNKNOWN,
    /** Offsets were deleted before the group committed them. */
    BELOW_START,
    /** Records have been waiting for a long time, and no consumer runs. */
    STOPPED,
    BEHIND,
    UP_TO_DATE
  }

  /**
   * The group's progress in one partition.
   *
   * @param member the ID of the member to which the partition is assigned, or null
   * @param committed the committed offset, or −1 if there is none
   */
  public record Position(
      String topic,
      int partition,
      @Nullable String member,
      long committed,
      Figure startOffset,
      Figure highWatermark,
      Figure lag,
      long stalledMs,
      State state) {}

  /** Combines a group's positions into its total lag, its longest stall and its worst state. */
  static GroupLag of(String id, int coordinator, List<String> members, List<Position> positions) {
    boolean hasCoordinator = coordinator != NO_COORDINATOR;
    List<Figure> lags = positions.stream().map(Position::lag).toList();
    return new GroupLag(
        id,
        coordinator,
        members,
        lags.stream().reduce(hasCoordinator ? Figure.of(0) : Figure.unknown(), Figure::plus),
        lags.stream().mapToLong(it -> it instanceof Figure.Known(long lag) ? lag : 0).sum(),
        positions.stream().mapToLong(Position::stalledMs).max().orElse(0),
        positions.stream()
            .map(Position::state)
            .min(Comparator.naturalOrder())
            .orElse(hasCoordinator ? State.UP_TO_DATE : State.UNKNOWN),
        positions);
  }
}
