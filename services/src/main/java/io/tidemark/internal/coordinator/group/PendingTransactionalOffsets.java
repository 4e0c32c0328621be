package io.tidemark.internal.coordinator.group;

import io.tidemark.internal.coordinator.group.record.GroupRecord;
import io.tidemark.internal.coordinator.group.record.GroupRecord.Pending;
import io.tidemark.internal.protocol.PartitionId;
import io.tidemark.internal.protocol.group.CommittedOffset;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * Holds the consumer offsets that open transactions have written for one group. They become the
 * group's committed offsets if their transaction commits, and are dropped if it aborts. If two open
 * transactions have an offset for the same partition and both commit, the transaction that last
 * sent offsets to this group wins, regardless of which commits first.
 */
final class PendingTransactionalOffsets {
  /**
   * The pending offsets by producer ID. The producer that sent offsets most recently comes last.
   */
  private final Map<Long, Pending> byProducer = new LinkedHashMap<>();

  /** Offsets that transactions have committed since the last record. */
  private final Map<PartitionId, CommittedOffset> unwritten = new LinkedHashMap<>();

  void restore(List<Pending> all) {
    byProducer.clear();
    all.forEach(each -> byProducer.put(each.producerId(), each));
  }

  boolean isEmpty() {
    return byProducer.isEmpty();
  }

  List<Pending> all() {
    return List.copyOf(byProducer.values());
  }

  /** Null when that producer has no offsets here. */
  Pending of(long producerId) {
    return byProducer.get(producerId);
  }

  /** The size of the next record, if these offsets are added. */
  int bytesWith(Pending more) {
    return more.estimatedBytes()
        + GroupRecord.bytesOf(unwritten.values())
        + byProducer.values().stream()
            .map(it -> it.producerId() == more.producerId() ? without(it, more.offsets()) : it)
            .mapToInt(Pending::estimatedBytes)
            .sum();
  }

  List<CommittedOffset> offsets() {
    return byProducer.values().stream().flatMap(it -> it.offsets().stream()).toList();
  }

  Set<PartitionId> partitions() {
    Set<PartitionId> all = new LinkedHashSet<>();
    offsets().forEach(offset -> all.add(offset.partition()));
    return all;
  }

  void add(Pending more) {
    Pending before = byProducer.remove(more.producerId());
    List<CommittedOffset> all = new ArrayList<>(more.offsets());
    if (before != null) {
      all.addAll(without(before, more.offsets()).offsets());
    }
    byProducer.put(more.producerId(), more.with(all));
  }

  /** Drops the pending offsets that a later non-transactional commit has superseded. */
  void replaced(List<CommittedOffset> later) {
    byProducer.replaceAll((id, each) -> without(each, later));
  }

  /** Ends a producer's transaction, and returns the offsets that it commits; none if it aborts. */
  List<CommittedOffset> end(long producerId, boolean commit) {
    List<CommittedOffset> committed = commit ? of(producerId).offsets() : List.of();
    byProducer.entrySet().stream()
        .takeWhile(each -> each.getKey() != producerId)
        .forEach(earlier -> earlier.setValue(without(earlier.getValue(), committed)));
    byProducer.remove(producerId);
    committed.forEach(offset -> unwritten.put(offset.partition(), offset));
    return committed;
  }

  private static Pending without(Pending pending, List<CommittedOffset> later) {
    Set<PartitionId> gone =
        later.stream().map(CommittedOffset::partition).collect(Collectors.toSet());
    return pending.with(
        pending.offsets().stream().filter(it -> !gone.contains(it.partition())).toList());
  }

  GroupRecord record(int epoch, String groupId, Map<PartitionId, CommittedOffset> offsets) {
    List<CommittedOffset> committed =
        unwritten.keySet().stream().map(offsets::get).filter(Objects::nonNull).toList();
    unwritten.clear();
    return new GroupRecord.OffsetsPending(epoch, groupId, all(), committed);
  }
}
