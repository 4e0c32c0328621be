package io.tidemark.client.internal.core.consumer;

import io.tidemark.internal.protocol.PartitionId;
import io.tidemark.internal.protocol.group.CommittedOffset;
import io.tidemark.internal.protocol.group.GroupResponse.AssignedPartition;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;

/**
 * Holds the offsets that a consumer still has to commit to its group coordinator, and the callers
 * that wait for those commits. One commit request is in flight at a time, and offsets that arrive
 * meanwhile are combined into the next request.
 */
final class PendingCommits {
  /** The deadline of each caller that waits for the next commit request, by the caller's token. */
  private final Map<Long, Long> gathered = new LinkedHashMap<>();

  private final Map<Long, Long> sent = new LinkedHashMap<>();
  private final Map<PartitionId, CommittedOffset> next = new LinkedHashMap<>();
  private final Map<PartitionId, CommittedOffset> inFlight = new LinkedHashMap<>();
  private final Map<PartitionId, CommittedOffset> done = new HashMap<>();
  private final Map<PartitionId, CommittedOffset> byTransactions = new HashMap<>();

  /**
   * Sets the group's committed position, possibly from another member. Late commits of records that
   * were read here before the partition moved away must not reset it.
   *
   * @param from where reading begins
   */
  void begin(CommittedOffset from) {
    done.put(from.partition(), from);
  }

  void forget(PartitionId partition) {
    done.remove(partition);
    byTransactions.remove(partition);
  }

  /** A transaction has committed this position. */
  void committedByTransaction(CommittedOffset offset) {
    done.merge(offset.partition(), offset, CommittedOffset::further);
    byTransactions.put(offset.partition(), offset);
  }

  /**
   * Where to start reading. The coordinator may have sent the assignment before this member's last
   * transaction ended.
   */
  AssignedPartition startOf(AssignedPartition assigned) {
    CommittedOffset own = byTransactions.get(assigned.partition());
    return own == null || own.offset() <= assigned.offset()
        ? assigned
        : new AssignedPartition(
            assigned.partition(), assigned.topic(), own.offset(), own.leaderEpoch());
  }

  /**
   * @return false when all offsets are already committed
   */
  boolean add(long token, List<CommittedOffset> offsets, long expiresAt) {
    boolean added = false;
    for (CommittedOffset offset : offsets) {
      if (!isCommitted(offset)) {
        next.merge(offset.partition(), offset, CommittedOffset::further);
        added = true;
      }
    }
    if (added) {
      gathered.put(token, expiresAt);
    }
    return added;
  }

  boolean hasNext() {
    return !next.isEmpty();
  }

  /** Returns whether none of the offsets that were sent last has been dropped since. */
  boolean isInFlight(List<CommittedOffset> sentLast) {
    return inFlight.size() == sentLast.size();
  }

  boolean isIdle() {
    return next.isEmpty() && inFlight.isEmpty();
  }

  List<CommittedOffset> send() {
    inFlight.putAll(next);
    next.clear();
    sent.putAll(gathered);
    gathered.clear();
    return List.copyOf(inFlight.values());
  }

  /** Returns the callers whose offsets were in the committed request. */
  List<Long> committed() {
    inFlight.values().forEach(it -> done.merge(it.partition(), it, CommittedOffset::further));
    inFlight.clear();
    List<Long> tokens = List.copyOf(sent.keySet());
    sent.clear();
    return tokens;
  }

  /**
   * Moves the offsets and callers of the request in flight into the next request, in order to retry
   * them.
   */
  void notCommitted() {
    inFlight.values().forEach(it -> next.merge(it.partition(), it, CommittedOffset::further));
    inFlight.clear();
    gathered.putAll(sent);
    sent.clear();
  }

  /**
   * Discards all pending offsets, because they will never be committed.
   *
   * @return the tokens of the callers that were waiting
   */
  List<Long> refused() {
    next.clear();
    inFlight.clear();
    return overdue(Long.MAX_VALUE);
  }

  /** Returns whether the group has reached this position. */
  boolean isCommitted(CommittedOffset offset) {
    CommittedOffset furthest = done.get(offset.partition());
    return furthest != null && !offset.isBeyond(furthest);
  }

  /**
   * Drops the offsets of these partitions. A request in flight is not repeated for them, even if a
   * partition comes back, because other members may have made progress meanwhile.
   *
   * @return the callers that have no other offsets to wait for
   */
  List<Long> drop(Predicate<PartitionId> partitions) {
    next.keySet().removeIf(partitions);
    inFlight.keySet().removeIf(partitions);
    done.keySet().removeIf(partitions);
    List<Long> free = new ArrayList<>();
    if (next.isEmpty()) {
      free.addAll(gathered.keySet());
      gathered.clear();
    }
    return free;
  }

  List<Long> overdue(long now) {
    List<Long> tokens = new ArrayList<>();
    for (Map<Long, Long> waiting : List.of(gathered, sent)) {
      for (Iterator<Map.Entry<Long, Long>> all = waiting.entrySet().iterator(); all.hasNext(); ) {
        Map.Entry<Long, Long> each = all.next();
        if (each.getValue() <= now) {
          tokens.add(each.getKey());
          all.remove();
        }
      }
    }
    return tokens;
  }
}
