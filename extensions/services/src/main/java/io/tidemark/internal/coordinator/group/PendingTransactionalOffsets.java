package io.tidemark.internal.coordinator.group;

import io.tidemark.internal.coordinator.group.record.GroupRecord;
import io.tidemark.internal.coordinator.group.record.GroupRecord.Pending;
import io.tidemark.internal.protocol.PartitionId;
import io.tidemark.internal.protocol.group.CommittedOffset;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Holds the consumer offsets that open transactions have written for one group. They become the
 * group's committed offsets if their transaction commits, and are dropped if it aborts. If two open
 * transactions have an offset for the same partition and both commit, the offset that was sent last
 * wins, regardless of which transaction commits first.
 */
final class PendingTransactionalOffsets {
  /**
   * The pending offsets. Of two offsets for the same partition, the one that was sent later is in
   * the later entry. A transaction can therefore have several entries, if it was overtaken in one
   * partition and has then sent an offset for another. The log stores this list as it is, so the
   * order survives a failover.
   */
  private final List<Pending> entries = new ArrayList<>();

  /** Offsets that transactions have committed since the last record. */
  private final Map<PartitionId, CommittedOffset> unwritten = new LinkedHashMap<>();

  void restore(List<Pending> all) {
    entries.clear();
    entries.addAll(all);
  }

  boolean isEmpty() {
    return entries.isEmpty();
  }

  /** Returns the newest entry of each open transaction, which has its current epochs. */
  List<Pending> openTransactions() {
    Map<Long, Pending> newest = new LinkedHashMap<>();
    entries.forEach(entry -> newest.put(entry.producerId(), entry));
    return List.copyOf(newest.values());
  }

  /** Returns the producer's newest entry, or null if it has no open transaction in this group. */
  @Nullable Pending newestEntryOf(long producerId) {
    return entries.stream()
        .filter(entry -> entry.producerId() == producerId)
        .reduce((older, newer) -> newer)
        .orElse(null);
  }

  /** Returns the estimated size that the next log record would have if these offsets were added. */
  int bytesWith(Pending added) {
    return GroupRecord.bytesOf(unwritten.values())
        + entriesWith(added).stream().mapToInt(Pending::estimatedBytes).sum();
  }

  List<CommittedOffset> offsets() {
    return entries.stream().flatMap(it -> it.offsets().stream()).toList();
  }

  Set<PartitionId> partitions() {
    Set<PartitionId> all = new LinkedHashSet<>();
    offsets().forEach(offset -> all.add(offset.partition()));
    return all;
  }

  void add(Pending added) {
    restore(entriesWith(added));
  }

  /**
   * Returns the entries with new offsets at the end. To keep the record small, the producer's
   * earlier offsets move into the new entry, unless they would pass another transaction's offset
   * for the same partition.
   */
  private List<Pending> entriesWith(Pending added) {
    List<Pending> result = new ArrayList<>();
    List<CommittedOffset> newest = new ArrayList<>(added.offsets());
    Set<PartitionId> resent = partitionsOf(added.offsets());
    Set<PartitionId> overtaken = new HashSet<>();
    for (int i = entries.size() - 1; i >= 0; i--) {
      Pending entry = entries.get(i);
      if (entry.producerId() != added.producerId()) {
        overtaken.addAll(partitionsOf(entry.offsets()));
        result.add(entry);
        continue;
      }
      List<CommittedOffset> staying = new ArrayList<>();
      for (CommittedOffset offset : without(entry, resent).offsets()) {
        if (overtaken.contains(offset.partition())) {
          staying.add(offset);
        } else {
          newest.add(offset);
        }
      }
      if (!staying.isEmpty()) {
        result.add(entry.with(staying));
      }
    }
    Collections.reverse(result);
    result.add(added.with(newest));
    return result;
  }

  /** Drops the pending offsets that a later non-transactional commit has superseded. */
  void dropSuperseded(List<CommittedOffset> later) {
    Set<PartitionId> superseded = partitionsOf(later);
    entries.replaceAll(entry -> without(entry, superseded));
  }

  /** Ends a producer's transaction, and returns the offsets that it commits; none if it aborts. */
  List<CommittedOffset> endTransaction(long producerId, boolean commit) {
    List<CommittedOffset> committed = new ArrayList<>();
    Set<PartitionId> superseded = new HashSet<>();
    // A committed offset supersedes only those that other transactions have sent before it.
    for (int i = entries.size() - 1; i >= 0; i--) {
      Pending entry = entries.get(i);
      if (entry.producerId() != producerId) {
        entries.set(i, without(entry, superseded));
      } else if (commit) {
        committed.addAll(entry.offsets());
        superseded.addAll(partitionsOf(entry.offsets()));
      }
    }
    entries.removeIf(entry -> entry.producerId() == producerId);
    committed.forEach(offset -> unwritten.put(offset.partition(), offset));
    return committed;
  }

  private static Set<PartitionId> partitionsOf(List<CommittedOffset> offsets) {
    return offsets.stream().map(CommittedOffset::partition).collect(Collectors.toSet());
  }

  private static Pending without(Pending pending, Set<PartitionId> excluded) {
    return pending.with(
        pending.offsets().stream().filter(it -> !excluded.contains(it.partition())).toList());
  }

  /**
   * Creates the next log record, with all pending offsets and those that transactions have
   * committed since the previous record.
   *
   * @param offsets the group's current committed offsets
   */
  GroupRecord nextRecord(int epoch, String groupId, Map<PartitionId, CommittedOffset> offsets) {
    List<CommittedOffset> committed =
        unwritten.keySet().stream().map(offsets::get).filter(Objects::nonNull).toList();
    unwritten.clear();
    return new GroupRecord.OffsetsPending(epoch, groupId, List.copyOf(entries), committed);
  }
}
