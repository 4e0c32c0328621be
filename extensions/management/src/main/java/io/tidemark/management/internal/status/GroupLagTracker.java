package io.tidemark.management.internal.status;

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

  private static GroupLag sum(ListedGroup group, int coordinator, List<Position> positions) {
    return new GroupLag(
        group.id(),
        coordinator,
        group.members().stream().map(ListedMember::id).toList(),
        positions.stream().mapToLong(Position::lag).sum(),
        positions.stream().mapToLong(Position::stalledMs).max().orElse(0),
        positions);
  }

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
          boolean isSame = last != null && last.offset() == offset;
          long unread = isSame ? last.unread() : offset;
          // A group keeps the offsets of topics that its members no longer read. Those offsets
          // never advance, and must not make the group look stalled.
          boolean isRead = readers.isEmpty() || readers.containsKey(partition);
          boolean isStuck = isSame && last.lags() && isRead && lagOf(unread, log) > 0;
          long stuckMs = isStuck ? nowMs - last.sinceMs() : 0;
          Content content =
              stuckMs > checkAfterMs(view, partition)
                  ? contents.apply(
                      new Range(
                          view.topicOf(partition), partition.partition(), unread, last.until()))
                  : Content.UNKNOWN;
          unread = content == Content.NOTHING ? Math.max(unread, last.until()) : unread;
          long lag = lagOf(unread, log);
          lastProgress.put(
              key,
              isStuck && (content == Content.UNKNOWN || content == Content.RECORDS)
                  ? last
                  : new LastProgress(
                      offset, unread, isRead && lag > 0, nowMs, log.highWatermark()));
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

  private static long lagOf(long offset, ReplicaStatus log) {
    return Math.max(0, log.highWatermark() - Math.max(offset, log.startOffset()));
  }

  private long checkAfterMs(ClusterView view, PartitionId partition) {
    return view.image().topicsById().get(partition.topicId()).config().compaction() == null
        ? stalledAfterMs
        : Math.min(stalledAfterMs, COMPACTED_CHECK_MS);
  }

  /**
   * Returns the position to assume for a group without a commit: the high watermark when it was
   * first seen. The group may have started at the log's end, so older records do not count as lag.
   */
  private static long assumedStart(LastProgress last, ReplicaStatus log) {
    return last == null || last.offset() < 0 ? log.highWatermark() : last.offset();
  }
}
