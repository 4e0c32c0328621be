package io.tidemark.management.internal.status;

import org.jspecify.annotations.Nullable;
import io.tidemark.internal.protocol.PartitionId;
import io.tidemark.internal.protocol.group.GroupResponse.ListedGroup;
import io.tidemark.internal.protocol.group.GroupResponse.ListedMember;
import io.tidemark.internal.replica.ReplicaStatus;
import io.tidemark.management.internal.status.GroupLag.Position;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Function;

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
  private record Key(String group, PartitionId partition) {}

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
   * @param unread the first offset that may hold an unread record
   * @param lags whether the group was behind at that time
   * @param sinceMs the monotonic time of the observation
   * @param until the high watermark at that time
   */
  private record LastProgress(long offset, long unread, boolean lags, long sinceMs, long until) {}

  /**
   * How soon an unchanged offset in a compacted topic is checked for remaining records. Such a log
   * often ends with a gap, which would otherwise show as lag.
   */
  private static final long COMPACTED_CHECK_MS = 1_000;

  private final long stalledAfterMs;
  private final Function<Range, Content> contents;

  private Map<Key, LastProgress> lastProgress = new HashMap<>();

  /**
   * Creates a tracker that reports a group as stalled after {@code stalledAfterMs} without a commit.
   *
   * @param contents finds out what a range holds. It is called only for groups that appear to be
   *     stuck
   */
  public GroupLagTracker(long stalledAfterMs, Function<Range, Content> contents) {
    this.stalledAfterMs = stalledAfterMs;
    this.contents = contents;
  }

  /**
   * Records each group's progress, and returns the lags sorted by group ID.
   *
   * @param nowMs the current monotonic time
   */
  public List<GroupLag> update(ClusterView view, long nowMs) {
    Map<Key, LastProgress> before = lastProgress;
    lastProgress = new HashMap<>();
    Map<String, GroupLag> groups = new TreeMap<>();
    view.peers()
        .forEach(
            (node, peer) -> {
              if (peer.report() != null) {
                for (ListedGroup group : peer.report().groups()) {
                  groups.put(group.id(), sum(group, node, positions(group, view, before, nowMs)));
                }
              }
            });
    return List.copyOf(groups.values());
  }

  /** Combines a group's positions in its partitions into its total lag and its longest stall. */
  private static GroupLag sum(ListedGroup group, int coordinator, List<Position> positions) {
    return new GroupLag(
        group.id(),
        coordinator,
        group.members().stream().map(ListedMember::id).toList(),
        positions.stream().mapToLong(Position::lag).sum(),
        positions.stream().mapToLong(Position::stalledMs).max().orElse(0),
        positions);
  }

  /** Records a group's progress in each partition that it reads or has an offset for, and returns its positions, sorted by topic and partition. */
  private List<Position> positions(
      ListedGroup group, ClusterView view, Map<Key, LastProgress> before, long nowMs) {
    Map<PartitionId, String> readers = new HashMap<>();
    group
        .members()
        .forEach(member -> member.partitions().forEach(it -> readers.put(it, member.id())));
    Map<PartitionId, Long> offsets = new HashMap<>();
    readers.keySet().forEach(it -> offsets.put(it, -1L));
    group.offsets().forEach(it -> offsets.put(it.partition(), it.offset()));
    offsets.keySet().removeIf(it -> view.image().partition(it) == null);

    List<Position> positions = new ArrayList<>();
    offsets.forEach(
        (partition, committed) -> {
          Key key = new Key(group.id(), partition);
          ReplicaStatus log = view.furthest(partition);
          LastProgress last = before.get(key);
          long offset = committed >= 0 ? committed : assumedStart(last, log);
          // The earlier observation counts only while the group's offset has not moved.
LastProgress unmoved = last != null && last.offset() == offset ? last : null;
long unread = unmoved == null ? offset : unmoved.unread();
          // A group keeps the offsets of topics that its members no longer read. Those offsets
          // never advance, and must not make the group look stalled.
          boolean isRead = readers.isEmpty() || readers.containsKey(partition);
          long stuckMs = 0;
Content content = Content.UNKNOWN;
LastProgress progress = null;
if (unmoved != null && unmoved.lags() && isRead && lagOf(unread, log) > 0) {
stuckMs = nowMs - unmoved.sinceMs();
if (stuckMs > checkAfterMs(view, partition)) {
content = contents.apply(new Range(view.topicOf(partition), partition.partition(), unread, unmoved.until()));
}
if (content == Content.NOTHING) { unread = Math.max(unread, unmoved.until()); }
else if (content != Content.OPEN_TRANSACTION) {
// The group may have records to read, so its time without progress keeps growing.
progress = unmoved; }
}
long lag = lagOf(unread, log);
if (progress == null) { progress = new LastProgress(offset, unread, isRead && lag > 0, nowMs, log.highWatermark()); }
lastProgress.put(key, progress);
          positions.add(
              new Position(
                  view.topicOf(partition),
                  partition.partition(),
                  readers.get(partition),
                  committed,
                  log.highWatermark(),
                  lag,
                  content == Content.RECORDS && stuckMs > stalledAfterMs ? stuckMs : 0));
        });
    positions.sort(Comparator.comparing(Position::topic).thenComparingInt(Position::partition));
    return positions;
  }

  /** Returns the distance from an offset to the high watermark, without the offsets that have been deleted. */
  private static long lagOf(long offset, ReplicaStatus log) {
    return Math.max(0, log.highWatermark() - Math.max(offset, log.startOffset()));
  }

  /** Returns how long a group's offset in this partition must stay unchanged before the log is checked for unread records. */
  private long checkAfterMs(ClusterView view, PartitionId partition) {
    return view.image().requireTopic(partition.topicId()).config().compaction() == null
        ? stalledAfterMs
        : Math.min(stalledAfterMs, COMPACTED_CHECK_MS);
  }

  /**
   * Returns the position to assume for a group without a commit: the high watermark when it was
   * first seen. The group may have started at the log's end, so older records do not count as lag.
   */
  private static long assumedStart(@Nullable LastProgress last, ReplicaStatus log) {
    return last == null || last.offset() < 0 ? log.highWatermark() : last.offset();
  }
}
