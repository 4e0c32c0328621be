package io.tidemark.management.internal.status;

import io.tidemark.internal.partition.ReplicaStatus;
import io.tidemark.internal.protocol.PartitionId;
import io.tidemark.internal.protocol.TopicName;
import io.tidemark.internal.protocol.group.GroupRequestRules;
import io.tidemark.internal.protocol.group.GroupResponse.ListedGroup;
import io.tidemark.internal.protocol.group.GroupResponse.ListedMember;
import io.tidemark.internal.protocol.group.PartitionLag;
import io.tidemark.management.internal.status.GroupLag.Position;
import io.tidemark.management.internal.status.GroupLag.State;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Derives the lag and the state of each consumer group from the nodes' reports. It remembers the
 * groups between polls, to detect those that have stopped making progress, and so that a group does
 * not vanish when its coordinator stops responding.
 *
 * <p>Invariant: a lag is known only if the current coordinator and the current leader have
 * reported.
 */
public final class GroupLagTracker {
  /** Offsets of a partition that a group has not committed; {@code until} is exclusive. */
  public record Range(String topic, int partition, long from, long until) {}

  /**
   * How soon an unchanged offset in a compacted topic is checked for remaining records. Such a log
   * often ends with a gap, which would otherwise show as lag.
   */
  private static final long COMPACTED_CHECK_MS = 1_000;

  private final long stalledAfterMs;
  private final Function<Range, RangeContent> contentLookup;

  /** Each group's detector for each of its partitions, by group ID. */
  private Map<String, Map<PartitionId, StallDetector>> detectors = Map.of();

  /**
   * Creates a tracker that reports a group as stalled after {@code stalledAfterMs} without a
   * commit.
   *
   * @param contentLookup finds out what a range holds. It is called only for groups that appear to
   *     be stuck
   */
  public GroupLagTracker(long stalledAfterMs, Function<Range, RangeContent> contentLookup) {
    this.stalledAfterMs = stalledAfterMs;
    this.contentLookup = contentLookup;
  }

  /**
   * Records each group's progress, and returns the lags sorted by group ID.
   *
   * @param nowMs the current monotonic time
   */
  public List<GroupLag> update(ClusterView view, long nowMs) {
    Map<Integer, Integer> coordinators = view.respondingCoordinators();
    int partitionCount = view.image().partitionsOf(TopicName.GROUPS).size();
    if (partitionCount == 0) {
      return List.of();
    }
    Function<String, Integer> coordinatorOf =
        id ->
            coordinators.getOrDefault(
                GroupRequestRules.partitionOf(id, partitionCount), GroupLag.NO_COORDINATOR);
    Map<String, Map<PartitionId, StallDetector>> previous = detectors;
    detectors = new HashMap<>();
    Map<String, GroupLag> groups = new TreeMap<>();
    view.peers()
        .forEach(
            (node, peer) -> {
              if (peer.report() != null) {
                for (ListedGroup group : peer.report().groups()) {
                  // A replaced coordinator may still report the group, with old offsets.
                  if (coordinatorOf.apply(group.id()).equals(node)) {
                    var known = previous.getOrDefault(group.id(), Map.of());
                    groups.put(group.id(), new Poll(view, group, nowMs).track(node, known));
                  }
                }
              }
            });
    previous.forEach(
        (id, known) -> {
          if (coordinatorOf.apply(id) == GroupLag.NO_COORDINATOR) {
            detectors.put(id, known);
            groups.put(id, withoutCoordinator(view, id, known));
          }
        });
    return List.copyOf(groups.values());
  }

  private static GroupLag withoutCoordinator(
      ClusterView view, String id, Map<PartitionId, StallDetector> known) {
    List<Position> positions = new ArrayList<>();
    known.forEach(
        (partition, detector) -> {
          detector.observeOutage();
          if (view.image().partition(partition) != null) {
            positions.add(unknownPosition(view, partition, /* member= */ null, detector));
          }
        });
    return GroupLag.of(id, GroupLag.NO_COORDINATOR, List.of(), sorted(positions));
  }

  private static Position unknownPosition(
      ClusterView view, PartitionId partition, @Nullable String member, StallDetector detector) {
    return new Position(
        view.topicOf(partition),
        partition.partition(),
        member,
        detector.committed(),
        /* startOffset= */ Figure.unknown(),
        /* highWatermark= */ Figure.unknown(),
        /* lag= */ Figure.unknown(),
        /* stalledMs= */ 0,
        State.UNKNOWN);
  }

  private static List<Position> sorted(List<Position> positions) {
    return positions.stream()
        .sorted(Comparator.comparing(Position::topic).thenComparingInt(Position::partition))
        .toList();
  }

  /** One group as its coordinator has reported it in one poll. */
  private final class Poll {
    private final ClusterView view;
    private final ListedGroup group;
    private final long nowMs;
    private final Map<PartitionId, String> assignedMembers = new HashMap<>();

    /** The partitions that the group's current or recent members read. */
    private final Set<PartitionId> subscribed;

    Poll(ClusterView view, ListedGroup group, long nowMs) {
      this.view = view;
      this.group = group;
      this.nowMs = nowMs;
      for (ListedMember member : group.members()) {
        member.partitions().forEach(it -> assignedMembers.put(it, member.id()));
      }
      subscribed = new HashSet<>(assignedMembers.keySet());
      group.topicIds().stream()
          .filter(view.image().topicsById()::containsKey)
          .map(it -> view.image().requireTopic(it).name())
          .forEach(it -> subscribed.addAll(view.image().partitionsOf(it)));
    }

    /** Records the group's progress in each partition that it reads or has an offset for. */
    GroupLag track(int coordinator, Map<PartitionId, StallDetector> known) {
      Map<PartitionId, Long> offsets = new HashMap<>();
      subscribed.forEach(it -> offsets.put(it, PartitionLag.NO_COMMIT));
      group.offsets().forEach(it -> offsets.put(it.partition(), it.offset()));
      offsets.keySet().removeIf(it -> view.image().partition(it) == null);

      Map<PartitionId, StallDetector> current = new HashMap<>();
      List<Position> positions = new ArrayList<>();
      offsets.forEach(
          (partition, committed) -> {
            StallDetector detector = known.get(partition);
            if (detector == null || detector.committed() != committed) {
              detector = new StallDetector(committed);
            }
            current.put(partition, detector);
            positions.add(positionIn(partition, detector));
          });
      detectors.put(group.id(), current);
      List<String> members = group.members().stream().map(ListedMember::id).toList();
      return GroupLag.of(group.id(), coordinator, members, sorted(positions));
    }

    private Position positionIn(PartitionId partition, StallDetector detector) {
      String member = assignedMembers.get(partition);
      ReplicaStatus log = view.leaderLog(partition).orElse(null);
      if (log == null) {
        detector.observeOutage();
        return unknownPosition(view, partition, member, detector);
      }
      PartitionLag lag = detector.compareWith(log, nowMs);
      long waitedMs = measureStall(partition, detector, lag);
      OptionalLong consumerTimeMs = detector.observeConsumer(group, nowMs);
      // A consumer that starts after a pause or an outage needs time for its first commit.
      boolean isStarting =
          consumerTimeMs.isPresent() && consumerTimeMs.getAsLong() <= stalledAfterMs;
      long stalledMs = isStarting ? 0 : waitedMs;
      long unread = lag.lag(detector.mayHaveRecords(lag));
      State state;
      if (lag.isBeyondEnd()) {
        state = State.BEYOND_END;
      } else if (stalledMs > 0 && consumerTimeMs.isPresent()) {
        state = State.STALLED;
      } else if (detector.hasMissedRecords(lag)) {
        state = State.BELOW_START;
      } else if (stalledMs > 0) {
        state = State.STOPPED;
      } else {
        state = unread > 0 ? State.BEHIND : State.UP_TO_DATE;
      }
      return new Position(
          view.topicOf(partition),
          partition.partition(),
          member,
          detector.committed(),
          Figure.of(log.startOffset()),
          Figure.of(log.highWatermark()),
          Figure.of(unread),
          stalledMs,
          state);
    }

    /** Returns how long records have been waiting, or 0 if that is not too long. */
    private long measureStall(PartitionId partition, StallDetector detector, PartitionLag lag) {
      // A group keeps the offsets of topics that its members no longer read. Those offsets never
      // advance, and must not make the group look stalled.
      boolean isAbandoned = !subscribed.isEmpty() && !subscribed.contains(partition);
      if (isAbandoned || lag.isBeyondEnd()) {
        detector.reset();
        return 0;
      }
      boolean isCompacted =
          view.image().requireTopic(partition.topicId()).config().compaction() != null;
      long waitedMs =
          detector.observe(
              lag,
              nowMs,
              isCompacted ? Math.min(stalledAfterMs, COMPACTED_CHECK_MS) : stalledAfterMs,
              (from, until) ->
                  contentLookup.apply(
                      new Range(view.topicOf(partition), partition.partition(), from, until)));
      return waitedMs > stalledAfterMs ? waitedMs : 0;
    }
  }
}
