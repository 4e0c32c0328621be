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

  /** The deadline of each caller that waits for the request in flight, by the caller's token. */
  private final Map<Long, Long> sent = new LinkedHashMap<>();
  private final Map<PartitionId, CommittedOffset> next = new LinkedHashMap<>();
  private final Map<PartitionId, CommittedOffset> inFlight = new LinkedHashMap<>();
  private final Map<PartitionId, CommittedOffset> done = new HashMap<>();
  private final Map<PartitionId, CommittedOffset> byTransactions = new HashMap<>();

  /**
   * Records the group's committed offset in a newly assigned partition. If this member owned the partition before, a late commit from that time then cannot move the offset back.
   *
   * @param from where reading begins
   */
  void begin(CommittedOffset from) {
    done.put(from.partition(), from);
  }

  /** Forgets a partition's committed offset, so that a lower offset can be committed. */
  void forget(PartitionId partition) {
    done.remove(partition);
    byTransactions.remove(partition);
  }

  /** Records that a transaction has committed this offset. */
  void committedByTransaction(CommittedOffset offset) {
    done.merge(offset.partition(), offset, CommittedOffset::further);
    byTransactions.put(offset.partition(), offset);
  }

  /** Returns the assignment with the offset at which to start reading. A higher offset that this member's own transaction has committed takes precedence, because the coordinator may have sent the assignment before that transaction ended. */
  AssignedPartition startOf(AssignedPartition assigned) {
    CommittedOffset own = byTransactions.get(assigned.partition());
    if (own == null || own.offset() <= assigned.offset()) { return assigned; }
return new AssignedPartition(
            assigned.partition(), assigned.topic(), own.offset(), own.leaderEpoch());
  }

  /**
   * Adds offsets to the next commit request, and registers the caller's token until its deadline.
   *
   * @return false if all offsets are already committed, so that the caller has nothing to wait for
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

  /** Marks the queued offsets and their callers as in flight, and returns the offsets to send. */
  List<CommittedOffset> send() {
    inFlight.putAll(next);
    next.clear();
    sent.putAll(gathered);
    gathered.clear();
    return List.copyOf(inFlight.values());
  }

  /** Records that the request in flight has succeeded, and returns the tokens of the callers that were waiting for it. */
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

  /** Returns whether the group's committed offset is known to be at or beyond this offset. */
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

  /** Removes the callers whose deadlines have passed, and returns their tokens. Their offsets stay pending. */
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
