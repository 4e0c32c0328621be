package io.tidemark.internal.coordinator.group;

import static io.tidemark.internal.coordinator.group.GroupSimulation.MS;
import static io.tidemark.internal.coordinator.group.GroupSimulation.check;

import io.tidemark.internal.coordinator.group.record.GroupRecord;
import io.tidemark.internal.coordinator.group.record.GroupRecord.ClassicState;
import io.tidemark.internal.coordinator.group.record.GroupRecord.GroupChanged;
import io.tidemark.internal.protocol.PartitionId;
import io.tidemark.internal.protocol.group.CommittedOffset;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;

/** The truth about a {@link KafkaGroupSimulation}: what was copied, and what its log says. */
final class CopyLedger {
  private static final long QUIET_NANOS = 1_500 * MS;

  private final GroupSimulation sim;
  private final boolean isExactlyOnce;
  private final Map<PartitionId, Long> next = new HashMap<>();
  private final Map<PartitionId, Long> offsets = new HashMap<>();
  private GroupChanged group =
      new GroupChanged(
          /* epoch= */ 0,
          /* groupId= */ "",
          /* generation= */ 0,
          /* members= */ List.of(),
          /* memberEpoch= */ 0,
          /* classic= */ List.of());
  private long changedAt;

  CopyLedger(GroupSimulation sim, boolean isExactlyOnce) {
    this.sim = sim;
    this.isExactlyOnce = isExactlyOnce;
  }

  long next(PartitionId partition) {
    return next.getOrDefault(partition, 0L);
  }

  /** The records from one offset up to another have had their effect. */
  void copied(String member, PartitionId partition, long from, long to) {
    long expected = next(partition);
    check(from <= expected, "%s skips %s to %s of %s", member, expected, from, partition);
    check(
        from == expected || !isExactlyOnce,
        "%s copies %s of %s a second time",
        member,
        from,
        partition);
    next.put(partition, Math.max(expected, to));
  }

  void committed(GroupRecord record) {
    if (record instanceof GroupChanged changed) {
      groupChanged(changed);
    } else if (record instanceof GroupRecord.OffsetsCommitted commit) {
      commit.offsets().forEach(this::offsetCommitted);
    } else if (record instanceof GroupRecord.OffsetsPending pending) {
      pending.committed().forEach(this::offsetCommitted);
    }
  }

  private void offsetCommitted(CommittedOffset offset) {
    Long before = offsets.put(offset.partition(), offset.offset());
    check(before == null || before <= offset.offset(), "from %s back to %s", before, offset);
    check(offset.offset() <= next(offset.partition()), "%s was not copied", offset);
  }

  private void groupChanged(GroupChanged changed) {
    check(changed.memberEpoch() >= group.memberEpoch(), "%s after %s", changed, group);
    Set<PartitionId> held = new HashSet<>();
    changed.members().stream()
        .flatMap(it -> it.held().stream())
        .forEach(it -> check(held.add(it), "%s is held twice in %s", it, changed));
    if (isMixed(changed) != isMixed(group)) {
      sim.count(isMixed(changed) ? "became-mixed" : "no-longer-mixed");
    }
    if (!numbersOf(changed).equals(numbersOf(group))) {
      changedAt = sim.now;
    }
    group = changed;
  }

  private static boolean isProxy(GroupRecord.Member member) {
    return member.id().startsWith(Group.Member.PROXY_PREFIX);
  }

  private static boolean isMixed(GroupChanged group) {
    return group.members().stream().anyMatch(CopyLedger::isProxy);
  }

  /** Every rebalance changes one of them. */
  private static List<Object> numbersOf(GroupChanged group) {
    return List.of(
        group.generation(),
        group.memberEpoch(),
        group.classic().stream().map(it -> List.of(it.generation(), it.stable())).toList());
  }

  String membership() {
    return numbersOf(group) + " with " + memberIds();
  }

  private Set<String> memberIds() {
    Set<String> all = new TreeSet<>();
    group.members().stream().filter(it -> !isProxy(it)).forEach(it -> all.add(it.id()));
    group.classic().forEach(state -> state.members().forEach(it -> all.add(it.member().id())));
    return all;
  }

  boolean isSettled(List<String> alive) {
    return memberIds().equals(new TreeSet<>(alive))
        && sim.now - changedAt > QUIET_NANOS
        && group.classic().stream()
            .filter(it -> !it.members().isEmpty())
            .allMatch(ClassicState::stable);
  }
}
