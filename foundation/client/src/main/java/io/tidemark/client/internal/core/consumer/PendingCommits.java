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
 *
 * <p>Invariant: a request never has a lower offset than an earlier one, except after {@link
 * #forget}, because the coordinator stores whichever offset it gets last.
 */
final class PendingCommits {
  /** The deadline of each caller that waits for the next commit request, by the caller's token. */
  private final Map<Long, Long> queuedCallers = new LinkedHashMap<>();

  /** The deadline of each caller that waits for the request in flight, by the caller's token. */
  private final Map<Long, Long> inFlightCallers = new LinkedHashMap<>();

  private final Map<PartitionId, CommittedOffset> queuedOffsets = new LinkedHashMap<>();
  private final Map<PartitionId, CommittedOffset> inFlightOffsets = new LinkedHashMap<>();
  private final Map<PartitionId, CommittedOffset> committedOffsets = new HashMap<>();
  private final Map<PartitionId, CommittedOffset> transactionOffsets = new HashMap<>();

  /**
   * Records the group's committed offset in a newly assigned partition. If this member owned the
   * partition before, a late commit from that time then cannot move the offset back.
   *
   * @param offset where reading begins
   */
  void setInitialOffset(CommittedOffset offset) {
    committedOffsets.put(offset.partition(), offset);
  }

  /** Forgets a partition's committed offset, so that a lower offset can be committed. */
  void forget(PartitionId partition) {
    committedOffsets.remove(partition);
    inFlightOffsets.remove(partition);
    transactionOffsets.remove(partition);
  }

  /** Forgets the committed offsets of partitions that the member will not read again. */
  void forgetAll(Predicate<PartitionId> isGone) {
    committedOffsets.keySet().removeIf(isGone);
    transactionOffsets.keySet().removeIf(isGone);
  }

  /** Records that a transaction has committed this offset. */
  void recordTransactionCommit(CommittedOffset offset) {
    committedOffsets.merge(offset.partition(), offset, CommittedOffset::laterOf);
    transactionOffsets.put(offset.partition(), offset);
  }

  /**
   * Returns the assignment with the offset at which to start reading. A higher offset that this
   * member's own transaction has committed takes precedence, because the coordinator may have sent
   * the assignment before that transaction ended.
   */
  AssignedPartition withStartOffset(AssignedPartition assigned) {
    CommittedOffset transactionOffset = transactionOffsets.get(assigned.partition());
    if (transactionOffset == null || transactionOffset.offset() <= assigned.offset()) {
      return assigned;
    }
    return new AssignedPartition(
        assigned.partition(),
        assigned.topic(),
        transactionOffset.offset(),
        transactionOffset.leaderEpoch());
  }

  /**
   * Adds offsets to the next commit request, and registers the caller's token until its deadline.
   *
   * @return false if all offsets are already committed, so that the caller has nothing to wait for
   */
  boolean add(long token, List<CommittedOffset> offsets, long deadlineNanos) {
    boolean added = false;
    for (CommittedOffset offset : offsets) {
      if (!isCommitted(offset)) {
        // The consumer's own commit past a skipped record can overtake a Committer's open batch.
        CommittedOffset inFlight = inFlightOffsets.getOrDefault(offset.partition(), offset);
        queuedOffsets.merge(
            offset.partition(),
            CommittedOffset.laterOf(offset, inFlight),
            CommittedOffset::laterOf);
        added = true;
      }
    }
    if (added) {
      queuedCallers.put(token, deadlineNanos);
    }
    return added;
  }

  boolean hasQueuedOffsets() {
    return !queuedOffsets.isEmpty();
  }

  /** Returns whether none of the offsets that were sent last has been dropped since. */
  boolean areAllInFlight(List<CommittedOffset> lastSentOffsets) {
    return inFlightOffsets.size() == lastSentOffsets.size();
  }

  boolean isIdle() {
    return queuedOffsets.isEmpty() && inFlightOffsets.isEmpty();
  }

  /** Marks the queued offsets and their callers as in flight, and returns the offsets to send. */
  List<CommittedOffset> startRequest() {
    inFlightOffsets.putAll(queuedOffsets);
    queuedOffsets.clear();
    inFlightCallers.putAll(queuedCallers);
    queuedCallers.clear();
    return List.copyOf(inFlightOffsets.values());
  }

  /**
   * Records that the request in flight has succeeded, and returns the tokens of the callers that
   * were waiting for it.
   */
  List<Long> completeRequest() {
    inFlightOffsets
        .values()
        .forEach(it -> committedOffsets.merge(it.partition(), it, CommittedOffset::laterOf));
    inFlightOffsets.clear();
    List<Long> tokens = List.copyOf(inFlightCallers.keySet());
    inFlightCallers.clear();
    return tokens;
  }

  /**
   * Moves the offsets and callers of the request in flight into the next request, in order to retry
   * them.
   */
  void requeueInFlight() {
    inFlightOffsets
        .values()
        .forEach(it -> queuedOffsets.merge(it.partition(), it, CommittedOffset::laterOf));
    inFlightOffsets.clear();
    queuedCallers.putAll(inFlightCallers);
    inFlightCallers.clear();
  }

  /**
   * Discards all pending offsets, because they will never be committed.
   *
   * @return the tokens of the callers that were waiting
   */
  List<Long> discardAll() {
    queuedOffsets.clear();
    inFlightOffsets.clear();
    return removeExpiredCallers(Long.MAX_VALUE);
  }

  /** Returns whether the group's committed offset is known to be at or beyond this offset. */
  boolean isCommitted(CommittedOffset offset) {
    CommittedOffset furthest = committedOffsets.get(offset.partition());
    return furthest != null && !offset.isBeyond(furthest);
  }

  /**
   * Drops the offsets of these partitions. A request in flight is not repeated for them, even if a
   * partition comes back, because other members may have made progress meanwhile.
   *
   * @return the callers that have no other offsets to wait for
   */
  List<Long> drop(Predicate<PartitionId> partitions) {
    queuedOffsets.keySet().removeIf(partitions);
    inFlightOffsets.keySet().removeIf(partitions);
    committedOffsets.keySet().removeIf(partitions);
    List<Long> completedTokens = new ArrayList<>();
    if (queuedOffsets.isEmpty()) {
      completedTokens.addAll(queuedCallers.keySet());
      queuedCallers.clear();
    }
    return completedTokens;
  }

  /**
   * Removes the callers whose deadlines have passed, and returns their tokens. Their offsets stay
   * pending.
   */
  List<Long> removeExpiredCallers(long now) {
    List<Long> tokens = new ArrayList<>();
    for (Map<Long, Long> callers : List.of(queuedCallers, inFlightCallers)) {
      for (Iterator<Map.Entry<Long, Long>> iterator = callers.entrySet().iterator();
          iterator.hasNext(); ) {
        Map.Entry<Long, Long> caller = iterator.next();
        if (caller.getValue() <= now) {
          tokens.add(caller.getKey());
          iterator.remove();
        }
      }
    }
    return tokens;
  }
}
