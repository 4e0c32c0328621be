package io.tidemark.management.status;

import io.tidemark.management.status.GroupLag.Position;
import io.tidemark.protocol.GroupResponse.ListedGroup;
import io.tidemark.protocol.GroupResponse.ListedMember;
import io.tidemark.protocol.PartitionId;
import io.tidemark.replica.ReplicaStatus;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Function;

/** Computes the lag of groups, and remembers since when each has not moved. A pure core. */
public final class GroupProgress {
  private record Key(String group, PartitionId partition) {}

  /** Offsets of a partition that a group has not committed; {@code until} is exclusive. */
  public record Range(String topic, int partition, long from, long until) {}

  /** Lag may consist of transaction markers and aborted records, which no consumer commits. */
  public enum Content {
    UNKNOWN,
    RECORDS,
    NOTHING
  }

  /** A group's offset, since when it has lagged there, and the high watermark at that time. */
  private record Mark(long offset, boolean lags, long sinceMs, long until) {}

  private final long stalledAfterMs;
  private final Function<Range, Content> contents;

  private Map<Key, Mark> marks = new HashMap<>();

  /**
   * @param contents is only asked about groups that have not moved for {@code stalledAfterMs}
   */
  public GroupProgress(long stalledAfterMs, Function<Range, Content> contents) {
    this.stalledAfterMs = stalledAfterMs;
    this.contents = contents;
  }

  /**
   * Returns the groups by name.
   *
   * @param nowMs a monotonic time
   */
  public List<GroupLag> update(ClusterView view, long nowMs) {
    Map<Key, Mark> before = marks;
    marks = new HashMap<>();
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
      ListedGroup group, ClusterView view, Map<Key, Mark> before, long nowMs) {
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
          Mark last = before.get(key);
          long offset = committed >= 0 ? committed : assumedStart(last, log);
          long lag = Math.max(0, log.highWatermark() - Math.max(offset, log.startOffset()));
          // A group with members keeps the offsets of topics that it no longer reads.
          boolean lags = lag > 0 && (readers.isEmpty() || readers.containsKey(partition));
          boolean stands = lags && last != null && last.lags() && last.offset() == offset;
          Content content =
              stands && nowMs - last.sinceMs() > stalledAfterMs
                  ? contents.apply(
                      new Range(
                          view.topicOf(partition), partition.partition(), offset, last.until()))
                  : Content.UNKNOWN;
          Mark mark =
              stands && content != Content.NOTHING
                  ? last
                  : new Mark(offset, lags, nowMs, log.highWatermark());
          marks.put(key, mark);
          positions.add(
              new Position(
                  view.topicOf(partition),
                  partition.partition(),
                  readers.get(partition),
                  committed,
                  log.highWatermark(),
                  lag,
                  content == Content.RECORDS ? nowMs - mark.sinceMs() : 0));
        });
    positions.sort(Comparator.comparing(Position::topic).thenComparingInt(Position::partition));
    return positions;
  }

  /** Without a commit, a group may have started at the end of the log. */
  private static long assumedStart(Mark last, ReplicaStatus log) {
    return last == null || last.offset() < 0 ? log.highWatermark() : last.offset();
  }
}
