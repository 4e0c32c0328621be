package io.tidemark.internal.coordinator.transaction;

import io.tidemark.common.ErrorCode;
import io.tidemark.internal.coordinator.transaction.TransactionRecord.Identity;
import io.tidemark.internal.coordinator.transaction.TransactionRecord.Owner;
import io.tidemark.internal.protocol.PartitionId;
import io.tidemark.internal.protocol.TransactionState;
import io.tidemark.internal.protocol.TransactionalProducer;
import io.tidemark.internal.protocol.replica.TransactionResponse;
import io.tidemark.internal.record.ProducerIds;
import java.time.Instant;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.function.LongSupplier;

/**
 * The transaction coordinator's state for one transactional ID: the producer that owns it, the
 * producer ID and epoch that fence earlier owners, and the status and partitions of its latest
 * transaction.
 */
final class TransactionMetadata {
  /**
   * The highest producer epoch that a client gets. The one above it is reserved for the markers of
   * its transaction.
   */
  static final short MAX_EPOCH = Short.MAX_VALUE - 1;

  final String id;
  Owner owner;
  Identity current = Identity.NONE;

  /** The producer ID and epoch before the last epoch bump, which identify the owner's retries. */
  Identity last = Identity.NONE;

  /** The producer ID and epoch in the markers of the last commit or abort. */
  Identity marker = Identity.NONE;

  /**
   * Whether the last commit or abort kept the producer epoch, as for clients from before KIP-890.
   */
  boolean legacy;

  /**
   * The sequence number of the latest transaction, which distinguishes transactions that share a
   * producer epoch.
   */
  long number;

  private TransactionState state = TransactionState.EMPTY;

  /** The partitions that still need a marker. */
  final Set<PartitionId> partitions = new LinkedHashSet<>();

  /** When the last transaction got its first partition, in ms since the epoch. */
  long startedMs = -1;

  long updatedMs;

  /**
   * Whether the current producer ID and epoch were restored from a backup. The producer may have
   * reached higher epochs since, so the next epoch bump needs a new producer ID.
   */
  boolean predatesRestore;

  /**
   * The producer ID and epoch at the time when the owner's node was fenced. Only their transaction
   * is aborted, so a producer that is in fact alive loses at most one.
   */
  private Identity abandoned = Identity.NONE;

  private long abandonedUntil;

  TransactionMetadata(String id) {
    this.id = id;
  }

  TransactionMetadata(TransactionRecord.Changed record) {
    id = record.id();
    owner = record.owner();
    current = record.current();
    last = record.last();
    marker = record.marker();
    legacy = record.legacy();
    number = record.number();
    state = record.state();
    partitions.addAll(record.partitions());
    startedMs = record.startedMs();
    updatedMs = record.updatedMs();
  }

  TransactionState state() {
    return state;
  }

  void become(TransactionState next) {
    if (!state.mayBecome(next)) {
      throw new IllegalStateException(
          "transaction '%s' cannot change from %s to %s".formatted(id, state, next));
    }
    state = next;
  }

  /** Returns whether {@link #nextEpoch} needs a new producer ID. */
  boolean isExhausted() {
    return current.producerId() < 0 || current.epoch() >= MAX_EPOCH || predatesRestore;
  }

  void nextEpoch(LongSupplier producerIds) {
    int principal = ProducerIds.principalOf(current.producerId());
    last = current;
    current =
        isExhausted()
            ? new Identity(ProducerIds.of(principal, producerIds.getAsLong()), (short) 0)
            : current.next();
    predatesRestore = false;
  }

  /**
   * Replaces the principal that is encoded in the producer ID. The ID's other bits and the epoch
   * are kept, so no combination of ID and epoch is issued twice.
   */
  void handTo(int principal) {
    current = new Identity(ProducerIds.of(principal, current.producerId()), current.epoch());
  }

  boolean isCurrent(TransactionalProducer producer) {
    return current.equals(Identity.of(producer));
  }

  boolean isLast(TransactionalProducer producer) {
    return last.producerId() >= 0 && last.equals(Identity.of(producer));
  }

  /**
   * Marks the open transaction for abort. If none is open, this applies to one that begins before
   * the given time.
   */
  void abandon(long until) {
    abandoned = current;
    abandonedUntil = state == TransactionState.ONGOING ? Long.MAX_VALUE : until;
  }

  boolean isAbandoned(long now) {
    return state == TransactionState.ONGOING && current.equals(abandoned) && now < abandonedUntil;
  }

  boolean isOverdue(long wallClockMs) {
    return state == TransactionState.ONGOING
        && (predatesRestore || wallClockMs - startedMs >= owner.timeoutMs());
  }

  /** The answer to a producer that is not the current one. */
  TransactionResponse fenced(TransactionalProducer producer) {
    return new TransactionResponse.Failed(
        ErrorCode.PRODUCER_FENCED,
        isLast(producer)
            ? "the transaction of '%s' has already ended, perhaps by its timeout of %s ms, or because its node was fenced"
                .formatted(id, owner.timeoutMs())
            : "%s took over the transactional id '%s' at %s; give each running producer an id of its own"
                .formatted(owner.name(), id, Instant.ofEpochMilli(owner.sinceMs())));
  }

  TransactionRecord record(int epoch) {
    return new TransactionRecord.Changed(
        epoch,
        id,
        owner,
        current,
        last,
        marker,
        legacy,
        number,
        state,
        List.copyOf(partitions),
        startedMs,
        updatedMs);
  }

  TransactionResponse.Description description() {
    return new TransactionResponse.Description(
        id,
        current.producerId(),
        current.epoch(),
        state,
        owner.timeoutMs(),
        startedMs,
        List.copyOf(partitions));
  }
}
