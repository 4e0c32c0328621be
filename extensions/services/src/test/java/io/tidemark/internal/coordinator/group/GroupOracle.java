package io.tidemark.internal.coordinator.group;

import static io.tidemark.internal.coordinator.group.GroupSimulation.check;

import io.tidemark.common.ErrorCode;
import io.tidemark.internal.coordinator.group.record.GroupRecord;
import io.tidemark.internal.coordinator.group.record.GroupRecord.GroupChanged;
import io.tidemark.internal.coordinator.group.record.GroupRecord.GroupExpired;
import io.tidemark.internal.coordinator.group.record.GroupRecord.GroupIdle;
import io.tidemark.internal.coordinator.group.record.GroupRecord.OffsetsCommitted;
import io.tidemark.internal.protocol.PartitionId;
import io.tidemark.internal.protocol.group.CommittedOffset;
import io.tidemark.internal.protocol.group.GroupRequest;
import io.tidemark.internal.protocol.group.GroupRequest.CommitOffsets;
import io.tidemark.internal.protocol.group.GroupRequest.FetchOffsets;
import io.tidemark.internal.protocol.group.GroupRequest.Heartbeat;
import io.tidemark.internal.protocol.group.GroupResponse;
import io.tidemark.internal.protocol.group.GroupResponse.Assigned;
import io.tidemark.internal.protocol.group.GroupResponse.AssignedPartition;
import io.tidemark.internal.protocol.group.GroupResponse.OffsetsFetched;
import java.util.BitSet;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;

/**
 * The true state, even if no node knows it: the fold of what is committed, and what was consumed.
 */
final class GroupOracle {
  private static final String SIMULATED = GroupSimulation.GROUP;

  /** The generation when a request came to a coordinator. */
  record Delivery(int generation) {}

  private final GroupSimulation sim;

  /** Offsets of the records that were consumed, by the epoch in which they were written. */
  private final Map<PartitionId, Map<Integer, BitSet>> consumed = new HashMap<>();

  private final Map<PartitionId, CommittedOffset> offsets = new HashMap<>();

  /** Of the groups without members. */
  private final Map<String, Map<PartitionId, CommittedOffset>> others = new TreeMap<>();

  private final Map<String, Long> idleSinceMs = new HashMap<>();

  private final Map<PartitionId, String> holders = new HashMap<>();
  private final Set<String> members = new HashSet<>();
  private int generation;

  GroupOracle(GroupSimulation sim) {
    this.sim = sim;
  }

  void consumed(PartitionId partition, long offset, int epoch) {
    consumedIn(partition, epoch).set((int) offset);
  }

  private BitSet consumedIn(PartitionId partition, int epoch) {
    return consumed
        .computeIfAbsent(partition, key -> new HashMap<>())
        .computeIfAbsent(epoch, key -> new BitSet());
  }

  /** A record of the log, in its order. */
  void committed(GroupRecord record) {
    if (!isOfGroup(record)) {
      return;
    }
    if (record instanceof GroupChanged changed) {
      groupChanged(changed);
    } else if (record instanceof OffsetsCommitted commit) {
      commit.offsets().forEach(this::offsetCommitted);
    } else if (record instanceof GroupExpired) {
      sim.count("expired");
      check(members.isEmpty(), "the group was forgotten, and had %s", members);
      offsets.clear();
      generation = 0;
    }
  }

  /** Of the others only their offsets are followed. */
  private boolean isOfGroup(GroupRecord record) {
    if (record instanceof OffsetsCommitted commit && !commit.groupId().equals(SIMULATED)) {
      Map<PartitionId, CommittedOffset> known =
          others.computeIfAbsent(commit.groupId(), key -> new HashMap<>());
      commit.offsets().forEach(offset -> known.put(offset.partition(), offset));
      idleSinceMs.remove(commit.groupId());
      return false;
    }
    if (record instanceof GroupIdle idle) {
      idleSinceMs.put(idle.groupId(), idle.sinceMs());
    }
    if (record instanceof GroupExpired expired && !expired.groupId().equals(SIMULATED)) {
      sim.count("other-expired");
      others.remove(expired.groupId());
      return false;
    }
    return true;
  }

  /**
   * A coordinator that has read its log knows the offsets of all groups. One that is about to
   * expire may be gone with the older log already.
   */
  void checkLoadedOffsets(GroupSimulation.Leader coordinator) {
    others.forEach(
        (group, known) -> {
          if (sim.now / GroupSimulation.MS
                  - idleSinceMs.getOrDefault(group, (long) Integer.MAX_VALUE)
              >= GroupSimulation.RETENTION_MS) {
            return;
          }
          Set<CommittedOffset> expected = Set.copyOf(known.values());
          coordinator.handleRequest(
              new FetchOffsets(group),
              response -> {
                if (response instanceof OffsetsFetched fetched) {
                  sim.count("offsets-compared");
                  check(
                      Set.copyOf(fetched.offsets()).equals(expected),
                      "group %s has committed %s, and its coordinator knows %s",
                      group,
                      expected,
                      fetched.offsets());
                }
              });
        });
  }

  private void groupChanged(GroupChanged changed) {
    boolean began = members.isEmpty() && offsets.isEmpty();
    check(
        began || changed.generation() >= generation,
        "generation %s after %s",
        changed.generation(),
        generation);
    if (changed.generation() > generation) {
      sim.count("generation");
    }
    generation = changed.generation();
    members.clear();
    holders.clear();
    for (GroupRecord.Member member : changed.members()) {
      members.add(member.id());
      for (PartitionId partition : member.held()) {
        String other = holders.put(partition, member.id());
        check(other == null, "%s is held by %s and %s", partition, other, member.id());
      }
    }
  }

  private void offsetCommitted(CommittedOffset offset) {
    PartitionId partition = offset.partition();
    for (int i = 0; i < offset.offset(); i++) {
      int epoch = sim.topic.epochOf(partition, i, offset.leaderEpoch());
      check(
          consumedIn(partition, epoch).get(i),
          "%s, and %s of %s was not consumed",
          offset,
          i,
          epoch);
    }
    CommittedOffset before = offsetIn(offsets, partition);
    check(!before.isBeyond(offset), "from %s back to %s", before, offset);
    offsets.put(partition, offset);
  }

  Delivery delivered() {
    return new Delivery(generation);
  }

  void checkResponse(Delivery delivery, GroupRequest request, GroupResponse response) {
    if (!request.groupId().equals(SIMULATED)) {
      return;
    }
    if (request instanceof CommitOffsets commit && response.error() == ErrorCode.NONE) {
      check(
          commit.generation() >= delivery.generation(),
          "member %s has committed in generation %s, and %s was there before",
          commit.memberId(),
          commit.generation(),
          delivery.generation());
    }
    if (request instanceof Heartbeat heartbeat && response instanceof Assigned assigned) {
      if (heartbeat.generation() != Heartbeat.JOIN
          && heartbeat.generation() < delivery.generation()) {
        check(
            assigned.error() == ErrorCode.ILLEGAL_GENERATION
                || assigned.generation() < delivery.generation(),
            "a heartbeat of generation %s was taken, and %s was there before",
            heartbeat.generation(),
            delivery.generation());
      }
    }
  }

  private static CommittedOffset offsetIn(
      Map<PartitionId, CommittedOffset> all, PartitionId partition) {
    return all.getOrDefault(partition, new CommittedOffset(partition, 0, -1));
  }

  Map<PartitionId, CommittedOffset> offsets() {
    return Map.copyOf(offsets);
  }

  /**
   * Of the live generation nobody else reads it, and it begins where the group was.
   *
   * @param offsetsAtRequest the offsets when the member asked
   */
  void checkPartitionStart(
      SimulatedMember member,
      AssignedPartition partition,
      Map<PartitionId, CommittedOffset> offsetsAtRequest) {
    if (!members.contains(member.id)) {
      return;
    }
    // What had expired meanwhile is not known any more.
    CommittedOffset before = offsetIn(offsetsAtRequest, partition.partition());
    CommittedOffset now = offsetIn(offsets, partition.partition());
    CommittedOffset known = before.isBeyond(now) ? now : before;
    check(
        !known.isBeyond(
            new CommittedOffset(
                partition.partition(), Math.max(0, partition.offset()), partition.leaderEpoch())),
        "%s starts %s at %s, and %s was committed",
        member.id,
        partition.partition(),
        partition.offset(),
        offsetsAtRequest);
    for (SimulatedMember other : sim.members.values()) {
      check(
          other == member || !other.reads(partition.partition()) || !members.contains(other.id),
          "%s starts %s, and %s still reads it",
          member.id,
          partition.partition(),
          other.id);
    }
  }

  boolean isAtRest() {
    return missing().isEmpty();
  }

  /** What there is still to be done. */
  String missing() {
    StringBuilder missing = new StringBuilder();
    for (int i = 0; i < sim.partitions; i++) {
      PartitionId partition = new PartitionId(GroupSimulation.TOPIC_ID, i);
      long readers =
          sim.members.values().stream().filter(it -> !it.isGone() && it.reads(partition)).count();
      if (readers != 1) {
        missing.append(partition.partition()).append(" has ").append(readers).append(" readers; ");
      }
      CommittedOffset at = offsetIn(offsets, partition);
      if (!at.equals(sim.topic.end(partition))) {
        missing.append("the group is at ").append(at).append("; ");
      }
    }
    return missing.toString();
  }
}
