package io.tidemark.internal.coordinator.transaction;

import static io.tidemark.internal.time.Deadlines.NEVER;

import io.tidemark.common.ErrorCode;
import io.tidemark.internal.coordinator.transaction.TransactionRecord.Identity;
import io.tidemark.internal.coordinator.transaction.TransactionRecord.Owner;
import io.tidemark.internal.metadata.TopicRestoreState;
import io.tidemark.internal.protocol.PartitionId;
import io.tidemark.internal.protocol.TransactionState;
import io.tidemark.internal.protocol.TransactionalProducer;
import io.tidemark.internal.protocol.replica.TransactionResponse;
import io.tidemark.internal.record.ProducerIds;
import io.tidemark.internal.record.TransactionMarker;
import java.time.Instant;
import java.util.Collection;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.function.LongSupplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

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

  private static final int MAX_REJECTED_TAKEOVERS = 16;

  final String id;

  /** The producer that last took over the ID; null only while the ID's first request is handled. */
  private @Nullable Owner owner;

  /**
   * The Kafka connection on which the owner took over, or 0 if there was none. This is not stored,
   * because each node numbers its own connections.
   */
  private long ownerConnection;

  /** The Kafka connections that must repeat their request to replace this owner, newest first. */
  private List<Long> rejectedTakeovers = List.of();

  private Identity current = Identity.NONE;

  /** The producer ID and epoch before the last epoch bump, which identify the owner's retries. */
  private Identity previous = Identity.NONE;

  /** The producer ID and epoch in the markers of the last commit or abort. */
  private Identity markerIdentity = Identity.NONE;

  /**
   * Whether the last commit or abort kept the producer epoch, as for clients from before KIP-890.
   */
  private boolean legacy;

  /**
   * The sequence number of the latest transaction, which distinguishes transactions that share a
   * producer epoch.
   */
  private long sequenceNumber;

  /**
   * Whether a transaction may have been aborted in the current producer epoch. This is not stored,
   * so a new coordinator assumes it.
   */
  private boolean mayHaveAborted = true;

  private TransactionState state = TransactionState.EMPTY;

  /** The partitions that still need a marker. */
  final Set<PartitionId> partitions = new LinkedHashSet<>();

  /** When the last transaction got its first partition, in ms since the epoch. */
  private long startedMs = -1;

  /** The wall-clock time of the last change, from which the ID's expiry counts. */
  private long updatedMs;

  /**
   * Whether the current producer ID and epoch were restored from a backup. The producer may have
   * reached higher epochs since, so the next epoch bump needs a new producer ID.
   */
  private boolean predatesRestore;

  /**
   * The producer ID and epoch at the time when the owner's node was fenced. Only their transaction
   * is aborted, so a producer that is in fact alive loses at most one.
   */
  private Identity abandoned = Identity.NONE;

  private long abandonedUntilNanos;

  TransactionMetadata(String id) {
    this.id = id;
  }

  TransactionMetadata(TransactionRecord.Changed record) {
    id = record.id();
    owner = record.owner();
    current = record.current();
    previous = record.last();
    markerIdentity = record.marker();
    legacy = record.legacy();
    sequenceNumber = record.number();
    state = record.state();
    partitions.addAll(record.partitions());
    startedMs = record.startedMs();
    updatedMs = record.updatedMs();
  }

  TransactionState state() {
    return state;
  }

  /** Returns the producer that most recently took over the transactional ID. */
  Owner owner() {
    if (owner == null) {
      throw new IllegalStateException(
          "transactional id '%s' must get an owner before it is stored".formatted(id));
    }
    return owner;
  }

  /** Returns the current producer ID and epoch. */
  Identity current() {
    return current;
  }

  /**
   * Returns whether the last commit or abort kept the producer epoch, as for clients from before
   * KIP-890.
   */
  boolean isLegacy() {
    return legacy;
  }

  /** Returns the sequence number of this ID's latest transaction. */
  long sequenceNumber() {
    return sequenceNumber;
  }

  boolean mayHaveAborted() {
    return mayHaveAborted;
  }

  long updatedMs() {
    return updatedMs;
  }

  /** Records the time of a change, from which the ID's expiry counts. */
  void markUpdated(long wallClockMs) {
    updatedMs = wallClockMs;
  }

  /**
   * Records whether the current producer ID was issued before the cluster was restored from a
   * backup, and must be replaced.
   */
  void applyRestore(TopicRestoreState restore) {
    predatesRestore = restore.fences(current.producerId());
  }

  /**
   * Returns whether a new Kafka producer on this connection may take the transactional ID over. If
   * a transaction is open, or the connection is older than the owner's, the request may be a
   * delayed attempt of the owner itself, and must be repeated first (T16). The owner's requests do
   * not reset that, so a busy owner cannot keep its successor out.
   */
  boolean admitTakeover(long connection) {
    boolean isInDoubt = state == TransactionState.ONGOING || connection < ownerConnection;
    if (!isInDoubt || rejectedTakeovers.contains(connection)) {
      return true;
    }
    rejectedTakeovers =
        Stream.concat(Stream.of(connection), rejectedTakeovers.stream())
            .limit(MAX_REJECTED_TAKEOVERS)
            .toList();
    return false;
  }

  /**
   * Gives the transactional ID to a new producer instance.
   *
   * @param connection the number of its connection to the Kafka port, or 0
   */
  void changeOwner(Owner newOwner, long connection) {
    owner = newOwner;
    ownerConnection = connection;
    rejectedTakeovers = List.of();
    // The earlier instance must not learn the new epoch by repeating a request.
    previous = Identity.NONE;
  }

  /** Adds partitions to the open transaction, and begins a transaction if none is open. */
  void addPartitions(Collection<PartitionId> added, long wallClockMs) {
    if (state != TransactionState.ONGOING) {
      startedMs = wallClockMs;
      sequenceNumber++;
    }
    transitionTo(TransactionState.ONGOING);
    partitions.addAll(added);
  }

  /** Records the decision to commit or abort, and the producer ID and epoch for its markers. */
  void prepareEnd(boolean commit, boolean keepsEpoch) {
    transitionTo(commit ? TransactionState.PREPARE_COMMIT : TransactionState.PREPARE_ABORT);
    legacy = keepsEpoch;
    mayHaveAborted |= !commit;
    markerIdentity = keepsEpoch ? current : current.withNextEpoch();
  }

  /** Creates the commit or abort marker of the transaction, whose outcome must be decided. */
  TransactionMarker toMarker(int coordinatorEpoch) {
    return new TransactionMarker(
        markerIdentity.producerId(),
        markerIdentity.epoch(),
        state.isDecided(true),
        coordinatorEpoch,
        legacy ? sequenceNumber : TransactionMarker.UNNUMBERED);
  }

  /** Changes the transaction's state, and throws if the transition is illegal. */
  void transitionTo(TransactionState next) {
    if (!state.canTransitionTo(next)) {
      throw new IllegalStateException(
          "transaction '%s' cannot change from %s to %s".formatted(id, state, next));
    }
    state = next;
  }

  /** Returns whether {@link #bumpEpoch} needs a new producer ID. */
  boolean needsNewProducerId() {
    return current.producerId() < 0 || current.epoch() >= MAX_EPOCH || predatesRestore;
  }

  /**
   * Increments the producer epoch, or switches to a new producer ID with epoch 0 if the current ID
   * cannot be used any more.
   */
  void bumpEpoch(LongSupplier producerIds) {
    int principal = ProducerIds.principalOf(current.producerId());
    previous = current;
    if (needsNewProducerId()) {
      current = new Identity(ProducerIds.of(principal, producerIds.getAsLong()), (short) 0);
    } else {
      current = current.withNextEpoch();
    }
    predatesRestore = false;
    mayHaveAborted = false;
  }

  /**
   * Replaces the principal that is encoded in the producer ID. The ID's other bits and the epoch
   * are kept, so no combination of ID and epoch is issued twice.
   */
  void changePrincipal(int principal) {
    current = new Identity(ProducerIds.of(principal, current.producerId()), current.epoch());
  }

  boolean isCurrent(TransactionalProducer producer) {
    return current.equals(Identity.of(producer));
  }

  /**
   * Returns whether the producer has the ID and epoch from before the last epoch bump, as a retry
   * does.
   */
  boolean isPrevious(TransactionalProducer producer) {
    return previous.producerId() >= 0 && previous.equals(Identity.of(producer));
  }

  /**
   * Marks the open transaction for abort. If none is open, this applies to one that begins before
   * the given time.
   */
  void abandon(long untilNanos) {
    abandoned = current;
    abandonedUntilNanos = state == TransactionState.ONGOING ? NEVER : untilNanos;
  }

  /**
   * Returns whether the open transaction must be aborted because its producer's node was fenced.
   */
  boolean isAbandoned(long nowNanos) {
    return state == TransactionState.ONGOING
        && current.equals(abandoned)
        && nowNanos < abandonedUntilNanos;
  }

  /**
   * Returns whether the open transaction must be aborted because it has timed out or was restored
   * from a backup.
   */
  boolean isOverdue(long wallClockMs) {
    return state == TransactionState.ONGOING
        && (predatesRestore || wallClockMs - startedMs >= owner().timeoutMs());
  }

  /** Creates the error response for a producer whose ID or epoch is not the current one. */
  TransactionResponse fencedError(TransactionalProducer producer) {
    if (isPrevious(producer)) {
      return new TransactionResponse.Failed(
          ErrorCode.PRODUCER_FENCED,
          "the transaction of '%s' has already ended, perhaps by its timeout of %s ms, or because its node was fenced"
              .formatted(id, owner().timeoutMs()));
    }
    return new TransactionResponse.Failed(
        ErrorCode.PRODUCER_FENCED,
        "%s took over the transactional id '%s' at %s; give each running producer an id of its own"
            .formatted(owner().name(), id, Instant.ofEpochMilli(owner().sinceMs())));
  }

  TransactionRecord toRecord(int epoch) {
    return new TransactionRecord.Changed(
        epoch,
        id,
        owner(),
        current,
        previous,
        markerIdentity,
        legacy,
        sequenceNumber,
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
        owner().timeoutMs(),
        startedMs,
        List.copyOf(partitions));
  }
}
