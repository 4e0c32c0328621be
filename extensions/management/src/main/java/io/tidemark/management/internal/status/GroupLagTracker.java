package io.tidemark.management.internal.status;

import io.tidemark.internal.partition.ReplicaStatus;
import io.tidemark.internal.protocol.PartitionId;
import io.tidemark.internal.protocol.group.GroupResponse.ListedGroup;
import io.tidemark.internal.protocol.group.GroupResponse.ListedMember;
import io.tidemark.management.internal.status.GroupLag.Position;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Computes the lag of each consumer group, and detects groups that have stopped making progress.
 *
 * <p>Lag alone does not distinguish a busy consumer from a stuck one, so this class remembers how
 * long each committed offset has stayed unchanged, and compares that with {@code
 * tidemark.management.group-stalled-after}. Before it reports a group as stalled, it checks that
 * the remaining offsets contain real records, and not only transaction markers or gaps left by
 * compaction.
 */
public final class GroupLagTracker {
  private record GroupPartition(String group, PartitionId partition) {}

  /** Offsets of a partition that a group has not committed; {@code until} is exclusive. */
  public record Range(String topic, int partition, long from, long until) {}

  /**
   * What a range of offsets holds for a consumer. Transaction markers, aborted records and gaps
   * left by compaction count as nothing.
   */
  public enum Content {
    UNKNOWN,
    RECORDS,
    /** An open transaction blocks the range, and there is no record to consume before it. */
    OPEN_TRANSACTION,
    NOTHING
  }

  /**
   * A group's position in one partition when it was last seen not to be stuck.
   *
   * @param offset the committed offset, or the assumed start if the group has not committed
   * @param firstUnreadOffset the first offset that may hold an unread record
   * @param wasLagging whether the group was behind at that time
   * @param observedAtMs the monotonic time of the observation
   * @param highWatermark the high watermark at that time
   */
  private record LastProgress(
      long offset,
      long firstUnreadOffset,
      boolean wasLagging,
      long observedAtMs,
      long highWatermark) {}

  /**
   * How soon an unchanged offset in a compacted topic is checked for remaining records. Such a log
   * often ends with a gap, which would otherwise show as lag.
   */
  private static final long COMPACTED_CHECK_MS = 1_000;

  private final long stalledAfterMs;
  private final Function<Range, Content> contentLookup;

  private Map<GroupPartition, LastProgress> lastProgress = new HashMap<>();

  /**
   * Creates a tracker that reports a group as stalled after {@code stalledAfterMs} without a
   * commit.
   *
   * @param contentLookup finds out what a range holds. It is called only for groups that appear to
   *     be stuck
   */
  public GroupLagTracker(long stalledAfterMs, Function<Range, Content> contentLookup) {
    this.stalledAfterMs = stalledAfterMs;
    this.contentLookup = contentLookup;
  }

  /**
   * Records each group's progress, and returns the lags sorted by group ID.
   *
   * @param nowMs the current monotonic time
   */
  public List<GroupLag> update(ClusterView view, long nowMs) {
    Map<GroupPartition, LastProgress> previousProgress = lastProgress;
    lastProgress = new HashMap<>();
    Map<String, GroupLag> groups = new TreeMap<>();
    view.peers()
        .forEach(
            (node, peer) -> {
              if (peer.report() != null) {
                for (ListedGroup group : peer.report().groups()) {
                  groups.put(
                      group.id(),
                      summarize(
                          group, node, updatePositions(group, view, previousProgress, nowMs)));
                }
              }
            });
    return List.copyOf(groups.values());
  }

  /** Combines a group's positions in its partitions into its total lag and its longest stall. */
  private static GroupLag summarize(ListedGroup group, int coordinator, List<Position> positions) {
    return new GroupLag(
        group.id(),
        coordinator,
        group.members().stream().map(ListedMember::id).toList(),
        positions.stream().mapToLong(Position::lag).sum(),
        positions.stream().mapToLong(Position::stalledMs).max().orElse(0),
        positions);
  }

  /**
   * Records a group's progress in each partition that it reads or has an offset for, and returns
   * its positions, sorted by topic and partition.
   */
  private List<Position> updatePositions(
      ListedGroup group,
      ClusterView view,
      Map<GroupPartition, LastProgress> previousProgress,
      long nowMs) {
    Map<PartitionId, String> assignedMembers = new HashMap<>();
    group
        .members()
        .forEach(member -> member.partitions().forEach(it -> assignedMembers.put(it, member.id())));
    Map<PartitionId, Long> offsets = new HashMap<>();
    assignedMembers.keySet().forEach(it -> offsets.put(it, -1L));
    group.offsets().forEach(it -> offsets.put(it.partition(), it.offset()));
    offsets.keySet().removeIf(it -> view.image().partition(it) == null);

    List<Position> positions = new ArrayList<>();
    offsets.forEach(
        (partition, committed) -> {
          GroupPartition key = new GroupPartition(group.id(), partition);
          ReplicaStatus log = view.mostAdvancedReplica(partition);
          LastProgress last = previousProgress.get(key);
          long offset = committed >= 0 ? committed : assumedStartOffset(last, log);
          // The earlier observation counts only while the group's offset has not moved.
          LastProgress unmoved = last != null && last.offset() == offset ? last : null;
          long firstUnreadOffset = unmoved == null ? offset : unmoved.firstUnreadOffset();
          // A group keeps the offsets of topics that its members no longer read. Those offsets
          // never advance, and must not make the group look stalled.
          boolean isConsumed = assignedMembers.isEmpty() || assignedMembers.containsKey(partition);
          long stuckMs = 0;
          Content content = Content.UNKNOWN;
          LastProgress progress = null;
          if (unmoved != null
              && unmoved.wasLagging()
              && isConsumed
              && lagOf(firstUnreadOffset, log) > 0) {
            stuckMs = nowMs - unmoved.observedAtMs();
            if (stuckMs > checkAfterMs(view, partition)) {
              content =
                  contentLookup.apply(
                      new Range(
                          view.topicOf(partition),
                          partition.partition(),
                          firstUnreadOffset,
                          unmoved.highWatermark()));
            }
            if (content == Content.NOTHING) {
              firstUnreadOffset = Math.max(firstUnreadOffset, unmoved.highWatermark());
            } else if (content != Content.OPEN_TRANSACTION) {
              // The group may have records to read, so its time without progress keeps growing.
              progress = unmoved;
            }
          }
          long lag = lagOf(firstUnreadOffset, log);
          if (progress == null) {
            progress =
                new LastProgress(
                    offset, firstUnreadOffset, isConsumed && lag > 0, nowMs, log.highWatermark());
          }
          lastProgress.put(key, progress);
          positions.add(
              new Position(
                  view.topicOf(partition),
                  partition.partition(),
                  assignedMembers.get(partition),
                  committed,
                  log.highWatermark(),
                  lag,
                  content == Content.RECORDS && stuckMs > stalledAfterMs ? stuckMs : 0));
        });
    positions.sort(Comparator.comparing(Position::topic).thenComparingInt(Position::partition));
    return positions;
  }

  /**
   * Returns the distance from an offset to the high watermark, without the offsets that have been
   * deleted.
   */
  private static long lagOf(long offset, ReplicaStatus log) {
    return Math.max(0, log.highWatermark() - Math.max(offset, log.startOffset()));
  }

  /**
   * Returns how long a group's offset in this partition must stay unchanged before the log is
   * checked for unread records.
   */
  private long checkAfterMs(ClusterView view, PartitionId partition) {
    return view.image().requireTopic(partition.topicId()).config().compaction() == null
        ? stalledAfterMs
        : Math.min(stalledAfterMs, COMPACTED_CHECK_MS);
  }

  /**
   * Returns the position to assume for a group without a commit: the high watermark when it was
   * first seen. The group may have started at the log's end, so older records do not count as lag.
   */
  private static long assumedStartOffset(@Nullable LastProgress last, ReplicaStatus log) {
    return last == null || last.offset() < 0 ? log.highWatermark() : last.offset();
  }
}
