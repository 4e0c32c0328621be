package io.tidemark.client.internal.core.producer;

import static io.tidemark.internal.time.Deadlines.NEVER;
import static java.util.concurrent.TimeUnit.SECONDS;

import io.tidemark.client.internal.core.producer.ProducerEffect.Failed;
import io.tidemark.client.internal.core.producer.ProducerEffect.SendBatch;
import io.tidemark.client.internal.core.producer.ProducerEffect.Succeeded;
import io.tidemark.common.Acks;
import io.tidemark.common.ErrorCode;
import io.tidemark.internal.protocol.PartitionId;
import io.tidemark.internal.protocol.TransactionalProducer;
import io.tidemark.internal.protocol.replica.ProduceRequest;
import io.tidemark.internal.protocol.replica.ProduceResponse;
import io.tidemark.internal.record.RecordBatchBuilder;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.LongSupplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Batches, sends and retries a producer's records for one partition. A batch stays here until it is
 * acknowledged or has failed.
 *
 * <p>With {@code acks = all}, sequence numbers let the leader drop duplicates. At most {@link
 * #MAX_IN_FLIGHT} batches are outstanding, counted from the oldest unacknowledged one, because the
 * leader remembers only that many. A retry resends the unacknowledged batches in order, and
 * successes are reported in order.
 *
 * <p>The leader accepts any sequence number as a producer ID's first, so the first batch is sent
 * alone to keep later batches from overtaking it. A permanent failure leaves a gap in the sequence
 * numbers, so the queue waits for the outstanding batches and then continues with a new producer ID
 * (KIP-360). Neither applies in a transaction, whose sequence numbers must start at 0, and where a
 * permanent failure also fails the remaining batches.
 *
 * <p>A leader rejects a whole batch if one record is invalid. The queue then sends one batch at a
 * time, and halves the rejected batch until the invalid record is alone. Records keep their
 * sequence numbers meanwhile, so that an earlier attempt and a half can never both be written. The
 * records behind the invalid one get new sequence numbers, in a new producer epoch, only when it is
 * certain that they cannot be written with their old ones.
 */
final class PartitionBatchQueue {
  static final int MAX_IN_FLIGHT = 5;

  /** The multiple of the batch size to which a batch may grow while it cannot be sent. */
  private static final int BACKLOG_GROWTH_FACTOR = 4;

  /** Maximum size of a batch with several records, and of the setting for the batch size. */
  private static final int MAX_BATCH_BYTES = 1 << 20;

  private static final long MAX_BACKOFF_NANOS = SECONDS.toNanos(1);

  /**
   * After this time without an acknowledgement, the leader may have forgotten the producer, and
   * would then accept the batches behind a rejected one.
   */
  private static final long MAX_IDLE_NANOS = SECONDS.toNanos(10);

  /** The errors that one record or the batch's size can cause, while other records are valid. */
  private static final Set<ErrorCode> RECORD_ERRORS =
      EnumSet.of(
          ErrorCode.MESSAGE_TOO_LARGE, ErrorCode.INVALID_RECORD, ErrorCode.INVALID_TIMESTAMP);

  /** The other errors that a leader returns only before it has appended the batch. */
  private static final Set<ErrorCode> ERRORS_BEFORE_APPEND =
      EnumSet.of(
          ErrorCode.OUT_OF_ORDER_SEQUENCE_NUMBER,
          ErrorCode.NOT_ENOUGH_REPLICAS,
          ErrorCode.LEADER_NOT_AVAILABLE,
          ErrorCode.DISK_FULL);

  /**
   * Whether batches carry sequence numbers. These prevent duplicates only with acks=all, and would
   * cause errors with other settings.
   */
  private final boolean idempotent;

  private final int maxInFlight;
  private final long lingerNanos;

  private final int partition;
  private final ProducerCoreSettings settings;
  private final BufferPool pool;
  private final LongSupplier requestIds;
  private final Deque<OutgoingBatch> unsent = new ArrayDeque<>();
  private final Deque<OutgoingBatch> inFlight = new ArrayDeque<>();
  private final Map<Long, OutgoingBatch> batchesByRequestId = new HashMap<>();

  /** The batches in flight with {@code acks = 0} that the connection has handed back. */
  private final Set<OutgoingBatch> notSent = new HashSet<>();

  private long producerId = -1;
  private short producerEpoch;
  private boolean hasHadProducerId;

  /** The producer ID and epoch of the latest transaction, or null if none has begun. */
  private @Nullable TransactionalProducer transaction;

  private int nextSequence;
  private boolean hasSequenceGap;

  /** Uncompressed size of the last batch, as an estimate for the next one. */
  private int lastBatchBytes = 1_024;

  private int lastRecordCount = 8;

  /**
   * Whether the leader is known to have a batch of this producer ID. A leader without one accepts
   * any sequence as the first. If a later batch overtook the real first batch, the leader would
   * reject that one forever.
   */
  private boolean leaderKnowsProducer;

  private long lastAcknowledgedAt;

  /** Whether only the oldest batch in flight is sent, because the others cannot be written yet. */
  private boolean sendsOnlyOldest;

  /** How many of the oldest records an attempt may have written before their batch was split. */
  private int doubtfulRecords;

  /** Whether the oldest batch has the sequence number of an invalid record that it replaces. */
  private boolean isReplacingInvalidRecord;

  private long retryAt;
  private long failingSince = NEVER;
  private boolean needsResend;
  private int leaderId = -1;
  private int leaderEpoch = -1;

  PartitionBatchQueue(
      int partition, ProducerCoreSettings settings, BufferPool pool, LongSupplier requestIds) {
    this.partition = partition;
    this.settings = settings;
    this.pool = pool;
    this.requestIds = requestIds;
    // A batch that lingered for its whole delivery timeout would expire without an attempt.
    this.lingerNanos =
        Math.min(settings.linger().toNanos(), settings.deliveryTimeout().toNanos() / 2);
    this.idempotent = settings.acks() == Acks.ALL;
    // Without sequences, a second batch could overtake a retry of the first.
    this.maxInFlight = settings.acks() == Acks.LEADER ? 1 : MAX_IN_FLIGHT;
  }

  /**
   * Adds a record to the newest batch or to a new one.
   *
   * @param maxBatchBytes the topic's maximum batch size
   * @param mayStartBatch whether a new batch may be created
   * @return false when the record was not added because it needs a new batch
   */
  boolean add(OutgoingRecord record, int maxBatchBytes, boolean mayStartBatch, long now) {
    OutgoingBatch last = unsent.peekLast();
    boolean fits =
        last != null
            && !last.isSealed()
            && last.builder().estimatedBytesWith(record.bytes)
                <= Math.min(targetBatchBytes(), maxBatchBytes);
    if (!fits && !mayStartBatch) {
      return false;
    }
    if (!fits) {
      int initialCapacity = Math.min(targetBatchBytes(), lastBatchBytes + lastBatchBytes / 8);
      RecordBatchBuilder builder =
          new RecordBatchBuilder(settings.compression(), pool, initialCapacity);
      last = new OutgoingBatch(builder, lastRecordCount + lastRecordCount / 8, now);
      unsent.add(last);
    }
    last.add(record);
    return true;
  }

  /** Adds a record that is already encoded in a batch of its own. */
  void addEncoded(OutgoingRecord record, ByteBuffer batch, long now) {
    unsent.add(new OutgoingBatch(record, batch, now));
  }

  /**
   * Returns the size up to which a batch is filled. It is larger while the maximum number of
   * batches is in flight: new batches must wait anyway, and fewer large batches cost all nodes
   * less. In a transaction, records wait for the commit anyway.
   */
  private int targetBatchBytes() {
    int batchSize = settings.batchBytes();
    return transaction == null && inFlight.size() < maxInFlight
        ? batchSize
        : Math.max(batchSize, Math.min(BACKLOG_GROWTH_FACTOR * batchSize, MAX_BATCH_BYTES));
  }

  int leaderId() {
    return leaderId;
  }

  boolean hasLeader() {
    return leaderId >= 0;
  }

  /** Returns whether batches are being retried, because their current leader has failed one. */
  boolean isFailing() {
    return failingSince != NEVER && !inFlight.isEmpty();
  }

  /** Returns the number of batches that wait to be sent. */
  int backlog() {
    return unsent.size();
  }

  /** Returns the batches that have no result yet, oldest first. */
  Stream<OutgoingBatch> incompleteBatches() {
    return Stream.concat(inFlight.stream(), unsent.stream());
  }

  boolean isIdle() {
    return unsent.isEmpty() && inFlight.isEmpty();
  }

  boolean needsProducerId() {
    return idempotent
        && transaction == null
        && producerId < 0
        && !unsent.isEmpty()
        && inFlight.isEmpty();
  }

  /** Returns whether this partition may already have batches of one of the producer's IDs. */
  boolean hasHadProducerId() {
    return hasHadProducerId;
  }

  /** Switches to a new producer ID, whose sequence numbers start at 0. */
  void setProducerId(long newProducerId) {
    producerId = newProducerId;
    producerEpoch = 0;
    hasHadProducerId = true;
    nextSequence = 0;
    hasSequenceGap = false;
    leaderKnowsProducer = false;
  }

  /**
   * Starts a transaction. The leader requires its sequence numbers to start at 0, so the first
   * batch need not be sent alone.
   */
  void beginTransaction(TransactionalProducer producer) {
    setProducerId(producer.producerId());
    producerEpoch = producer.epoch();
    transaction = producer;
    leaderKnowsProducer = true;
  }

  /**
   * Forgets the leader after the topic was deleted and created again, because leader epochs then
   * start over. The pending batches go to the new topic, unless it lacks this partition or may
   * assign their keys to other partitions. Then they fail.
   */
  void handleTopicRecreated(
      int oldPartitionCount, int newPartitionCount, List<ProducerEffect> effects) {
    if (partition >= newPartitionCount
        || (newPartitionCount != oldPartitionCount
            && incompleteBatches().anyMatch(OutgoingBatch::isPartitionedByKey))) {
      failPending(
          ErrorCode.UNKNOWN_TOPIC_ID,
          "the topic was deleted and created again with another number of partitions; send the record again if it belongs in the new topic",
          effects);
    }
    leaderId = -1;
    leaderEpoch = -1;
    leaderKnowsProducer = false;
    // The new log would accept any of the batches as the producer's first.
    sendsOnlyOldest = idempotent && !inFlight.isEmpty();
  }

  /**
   * Sets the leader. After a change, all unacknowledged batches are sent to the new leader
   * immediately.
   */
  void updateLeader(int leader, int epoch, long now) {
    if (epoch == leaderEpoch && leader == leaderId) {
      return;
    }
    leaderId = leader;
    leaderEpoch = epoch;
    failingSince = NEVER;
    needsResend = !inFlight.isEmpty() && settings.acks() != Acks.NONE;
    retryAt = now;
  }

  /**
   * Resends the unacknowledged batches if a retry is due, and then sends the new batches that are
   * ready.
   *
   * @param flushing whether batches are sent without waiting for their linger time
   */
  void sendReadyBatches(
      PartitionId partitionId, boolean flushing, long now, List<ProducerEffect> effects) {
    if (transaction != null && hasSequenceGap) {
      failPending(
          ErrorCode.TRANSACTION_ABORTABLE,
          "an earlier record of the transaction has failed",
          effects);
    }
    if (leaderId < 0 || now < retryAt) {
      return;
    }
    if (needsResend) {
      needsResend = false;
      inFlight.stream()
          .filter(this::awaitsResponse)
          .forEach(b -> sendBatch(b, partitionId, now, effects));
    }
    if (transaction == null && inFlight.isEmpty() && now - lastAcknowledgedAt > MAX_IDLE_NANOS) {
      leaderKnowsProducer = false;
    }
    while (maySendNext(flushing, now)) {
      OutgoingBatch batch = unsent.poll();
      if (!batch.isSealed()) {
        // A flush sends a batch before it is full, so it lowers the size estimate only gradually.
        lastBatchBytes =
            Math.max(batch.builder().estimatedBytes(), flushing ? lastBatchBytes * 7 / 8 : 0);
        lastRecordCount = batch.recordCount();
      }
      if (idempotent) {
        batch.seal(producerId, producerEpoch, nextSequence, transaction != null);
      } else {
        batch.seal(-1, (short) -1, -1, /* isTransactional= */ false);
      }
      nextSequence = (int) ((nextSequence + (long) batch.recordCount()) & Integer.MAX_VALUE);
      sendBatch(batch, partitionId, now, effects);
      inFlight.add(batch);
    }
  }

  /** Returns whether a batch in flight is sent again if its latest attempt does not succeed. */
  private boolean awaitsResponse(OutgoingBatch batch) {
    return !batch.isWritten() && (!sendsOnlyOldest || batch == inFlight.peek());
  }

  /**
   * Returns whether {@link #sendReadyBatches} would send something. It is called for each record
   * and is usually false.
   */
  boolean canSend(boolean flushing, long now) {
    return leaderId >= 0 && now >= retryAt && (needsResend || maySendNext(flushing, now));
  }

  LeaderActivity.State state(long now) {
    if (!inFlight.isEmpty()) {
      // Retries can go on for minutes, and must not make the leader's other partitions linger.
      return isFailing() ? LeaderActivity.State.INACTIVE : LeaderActivity.State.IN_FLIGHT;
    }
    boolean onlyLingers =
        !unsent.isEmpty() && leaderId >= 0 && now >= retryAt && hasUsableProducerId();
    return onlyLingers ? LeaderActivity.State.LINGERING : LeaderActivity.State.INACTIVE;
  }

  /** Returns when the next batch's linger time ends. There must be such a batch. */
  long lingerDeadline() {
    return unsent.getFirst().createdAt + lingerNanos;
  }

  private boolean maySendNext(boolean flushing, long now) {
    OutgoingBatch next = unsent.peek();
    if (next == null) {
      return false;
    }
    // A batch that follows an invalid record often has one, too. If the batches behind it were sent
    // again for each invalid record, the cost would be out of all proportion.
    boolean isSentAlone =
        sendsOnlyOldest || next.followsInvalidRecord() || (idempotent && !leaderKnowsProducer);
    return inFlight.size() < (isSentAlone ? 1 : maxInFlight)
        && hasUsableProducerId()
        && isReady(next, flushing, now);
  }

  /**
   * Returns whether the queue has a producer ID without a gap in its sequence numbers, or needs no
   * ID because it is not idempotent.
   */
  private boolean hasUsableProducerId() {
    return !idempotent || (producerId >= 0 && !hasSequenceGap);
  }

  /**
   * Returns whether a batch should stop waiting for more records, because it is full, its linger
   * time has passed or it is being flushed.
   */
  private boolean isReady(OutgoingBatch batch, boolean flushing, long now) {
    boolean isFull =
        unsent.size() > 1
            || batch.isSealed()
            || batch.builder().estimatedBytes() >= targetBatchBytes();
    boolean hasWaited = flushing || now - batch.createdAt >= lingerNanos;
    // A batch that is not full waits while another is in flight. Under load, fewer small batches
    // make all of them faster. At the end of a transaction no record follows, so waiting gains
    // nothing.
    return isFull || (hasWaited && inFlight.isEmpty()) || (flushing && transaction != null);
  }

  private void sendBatch(
      OutgoingBatch batch, PartitionId partitionId, long now, List<ProducerEffect> effects) {
    batch.recordAttempt(requestIds.getAsLong(), now);
    batchesByRequestId.put(batch.latestRequestId(), batch);
    effects.add(
        new SendBatch(
            batch.latestRequestId(),
            leaderId,
            new ProduceRequest(partitionId, -1, settings.acks(), batch.bytes(), transaction)));
  }

  /**
   * Handles a produce response by acknowledging, retrying or failing its batch. A success counts
   * for any attempt, whereas an error counts only for the latest attempt.
   *
   * @return whether to look up the leader
   */
  boolean handleProduceResponse(
      long requestId, ProduceResponse response, long now, List<ProducerEffect> effects) {
    OutgoingBatch batch = batchesByRequestId.get(requestId);
    if (batch == null) {
      return false;
    }
    if (settings.acks() == Acks.NONE && response.error() == ErrorCode.OVERLOADED) {
      handleNotSent(batch, now);
      return false;
    }
    if (settings.acks() == Acks.NONE) {
      completeWithoutAck(batch, effects);
      return response.error() != ErrorCode.NONE;
    }
    if (response.error() == ErrorCode.NONE) {
      handleAcknowledgement(batch, response.baseOffset(), now, effects);
      return false;
    }
    boolean isRecordError = RECORD_ERRORS.contains(response.error());
    if (isRecordError || ERRORS_BEFORE_APPEND.contains(response.error())) {
      batchesByRequestId.remove(requestId);
      batch.recordRejection();
    }
    // While only the oldest batch is sent, the others get another attempt when their turn comes.
    boolean isSuperseded = sendsOnlyOldest && (batch != inFlight.peek() || needsResend);
    if (requestId != batch.latestRequestId() || isSuperseded) {
      return false;
    }
    if (isRecordError) {
      sendsOnlyOldest = true;
      if (batch == inFlight.peek()) {
        handleRecordError(batch, response, effects);
      }
      return true;
    }
    // This batch may only have overtaken an earlier one, in which case resending both succeeds.
    boolean mayHaveOvertaken =
        response.error() == ErrorCode.OUT_OF_ORDER_SEQUENCE_NUMBER && batch != inFlight.peek();
    if (response.error().isRetriable() || mayHaveOvertaken) {
      scheduleRetry(now);
    } else if (sendsOnlyOldest
        && hasSequenceGap
        && response.error() == ErrorCode.OUT_OF_ORDER_SEQUENCE_NUMBER
        && !mayOldestBeWritten()) {
      // The batch's only fault is the gap before it.
      renumberBatchesInFlight(effects);
    } else if (doubtfulRecords > 0) {
      String reason =
          "the leader rejected the record's batch after an attempt with an unknown outcome; then: "
              + response.message();
      failBatch(batch, response.error(), /* mayBeWritten= */ true, reason, effects);
    } else {
      failBatch(batch, response.error(), batch.attempts() > 1, response.message(), effects);
    }
    return true;
  }

  private void handleAcknowledgement(
      OutgoingBatch batch, long baseOffset, long now, List<ProducerEffect> effects) {
    batch.markWritten(baseOffset);
    failingSince = NEVER;
    leaderKnowsProducer = true;
    lastAcknowledgedAt = now;
    forgetRequestIds(batch);
    if (batch != inFlight.peek()) {
      if (!needsResend) {
        // The leader responds in order, so the response to an older batch was lost.
        scheduleRetry(now);
      }
      return;
    }
    // A part of a split batch has used its sequence numbers, so the whole was not written.
    doubtfulRecords = idempotent ? 0 : Math.max(0, doubtfulRecords - batch.recordCount());
    if (isReplacingInvalidRecord) {
      renumberBatchesInFlight(effects);
    } else {
      completeWrittenBatches(effects);
    }
  }

  /** Halves the oldest batch, which the leader has rejected, or fails its only record. */
  private void handleRecordError(
      OutgoingBatch batch, ProduceResponse response, List<ProducerEffect> effects) {
    failingSince = NEVER;
    if (batch.recordCount() > 1) {
      if (batch.hasUnresolvedAttempts()) {
        doubtfulRecords = Math.max(doubtfulRecords, batch.recordCount());
      }
      splitOldest(batch.recordCount() / 2);
      return;
    }
    boolean mayBeWritten = mayOldestBeWritten();
    boolean mayRenumber = idempotent && transaction == null;
    if (mayRenumber && doubtfulRecords > 1 && !batch.hasUnresolvedAttempts() && !hasSequenceGap) {
      removeFailed(batch, response.error(), mayBeWritten, response.message(), effects);
      replaceInvalidRecord(batch.baseSequence());
    } else if (mayRenumber && !mayBeWritten) {
      // No batch will ever have this sequence number, so none of the later ones can be written.
      removeFailed(batch, response.error(), mayBeWritten, response.message(), effects);
      renumberBatchesInFlight(effects);
    } else {
      failBatch(batch, response.error(), mayBeWritten, response.message(), effects);
    }
  }

  private boolean mayOldestBeWritten() {
    return doubtfulRecords > 0 || inFlight.getFirst().hasUnresolvedAttempts();
  }

  /** Makes the first records of the oldest batch a batch of their own, which is sent next. */
  private void splitOldest(int count) {
    OutgoingBatch whole = inFlight.getFirst();
    forgetRequestIds(whole);
    inFlight.addFirst(whole.splitOff(count, settings.compression()));
    needsResend = true;
  }

  /**
   * Sends the next record with the sequence number of an invalid record that began a split batch.
   * That batch has an attempt with an unknown outcome, which a leader with another limit or clock
   * may have accepted. If the leader accepts the replacement, that attempt can never succeed.
   */
  private void replaceInvalidRecord(int sequence) {
    if (inFlight.getFirst().recordCount() > 1) {
      splitOldest(1);
    }
    inFlight.getFirst().seal(producerId, producerEpoch, sequence, /* isTransactional= */ false);
    isReplacingInvalidRecord = true;
    needsResend = true;
  }

  /**
   * Queues the batches in flight again, to be sent in a new producer epoch. The caller must know
   * that they cannot be written with their current sequence numbers. Unlike a new producer ID, a
   * new epoch needs no controller, and takes no further place among the producers that the leader
   * remembers.
   */
  private void renumberBatchesInFlight(List<ProducerEffect> effects) {
    batchesByRequestId.clear();
    for (OutgoingBatch batch : inFlight.reversed()) {
      if (!batch.isWritten()) {
        batch.markFollowsInvalidRecord();
        unsent.addFirst(batch);
      }
    }
    inFlight.removeIf(batch -> !batch.isWritten());
    isReplacingInvalidRecord = false;
    hasSequenceGap = producerEpoch == Short.MAX_VALUE;
    if (!hasSequenceGap) {
      producerEpoch++;
      nextSequence = 0;
      leaderKnowsProducer = false;
    }
    completeWrittenBatches(effects);
  }

  /**
   * Schedules a retry after a backoff that grows the longer the failures last (as in KIP-580). A
   * change of leader ends the backoff.
   */
  private void scheduleRetry(long now) {
    needsResend = true;
    failingSince = Math.min(failingSince, now);
    long backoffNanos = Math.min((now - failingSince) / 4, MAX_BACKOFF_NANOS);
    retryAt = Math.max(retryAt, now + Math.max(backoffNanos, settings.retryBackoff().toNanos()));
  }

  /**
   * Reports the written batches at the head of the queue as successful. Results thus follow the
   * order of the sequence numbers, even if the responses do not.
   */
  @SuppressWarnings("ByteBufferBackingArray") // The pool gets back the whole array.
  private void completeWrittenBatches(List<ProducerEffect> effects) {
    while (!inFlight.isEmpty() && inFlight.peek().isWritten()) {
      OutgoingBatch batch = inFlight.poll();
      effects.add(succeed(batch, batch.baseOffset()));
      if (batch.attempts() == 1) {
        // The leader's response shows that it has read the whole batch. With several attempts,
        // another copy may still be in transit.
        pool.release(batch.bytes().array());
      }
    }
    sendsOnlyOldest &= !inFlight.isEmpty();
    needsResend |= sendsOnlyOldest;
    maybeResetProducerId();
  }

  /**
   * Takes back a batch with {@code acks = 0} for which this side's connection had no room, so that
   * it is sent after a backoff. If a later batch did fit, sending this one would reorder the
   * records, so it stays in flight and ends like a batch that was lost on its way.
   */
  private void handleNotSent(OutgoingBatch batch, long now) {
    notSent.add(batch);
    while (!inFlight.isEmpty() && notSent.remove(inFlight.getLast())) {
      OutgoingBatch last = inFlight.removeLast();
      forgetRequestIds(last);
      unsent.addFirst(last);
    }
    retryAt = now + settings.retryBackoff().toNanos();
  }

  /**
   * Reports a batch as successful without an offset. With {@code acks = 0}, this happens whether or
   * not the leader has written the batch.
   */
  private void completeWithoutAck(OutgoingBatch batch, List<ProducerEffect> effects) {
    forgetRequestIds(batch);
    inFlight.remove(batch);
    // This batch may have overtaken those that found no room.
    notSent.clear();
    effects.add(succeed(batch, -1));
  }

  private Succeeded succeed(OutgoingBatch batch, long baseOffset) {
    return new Succeeded(
        batch.complete(), partition, baseOffset, batch.bytes().remaining(), batch.createdAt);
  }

  private void forgetRequestIds(OutgoingBatch batch) {
    batchesByRequestId.values().removeIf(sent -> sent == batch);
  }

  /** Fails an in-flight batch permanently, which leaves a gap in the sequence numbers. */
  private void failBatch(
      OutgoingBatch batch,
      ErrorCode error,
      boolean mayBeWritten,
      String reason,
      List<ProducerEffect> effects) {
    removeFailed(batch, error, mayBeWritten, reason, effects);
    hasSequenceGap = true;
    completeWrittenBatches(effects);
  }

  private void removeFailed(
      OutgoingBatch batch,
      ErrorCode error,
      boolean mayBeWritten,
      String reason,
      List<ProducerEffect> effects) {
    forgetRequestIds(batch);
    inFlight.remove(batch);
    notSent.remove(batch);
    failingSince = NEVER;
    doubtfulRecords = Math.max(0, doubtfulRecords - batch.recordCount());
    isReplacingInvalidRecord = false;
    effects.add(new Failed(batch.complete(), error, partition, mayBeWritten, reason));
  }

  /**
   * Discards the producer ID if its sequence numbers have a gap and no batch is in flight any more.
   */
  private void maybeResetProducerId() {
    if (hasSequenceGap && inFlight.isEmpty()) {
      producerId = -1;
    }
  }

  /**
   * Fails the batches whose delivery timeout has expired, and schedules a retry if a request has
   * timed out.
   */
  void handleTimePassed(long now, List<ProducerEffect> effects) {
    long createdAtOrBefore = now - settings.deliveryTimeout().toNanos();
    while (!inFlight.isEmpty() && inFlight.peek().createdAt <= createdAtOrBefore) {
      failBatch(
          inFlight.peek(), ErrorCode.REQUEST_TIMED_OUT, true, deliveryTimeoutMessage(), effects);
      // The next attempt shows whether the partition still fails. Until then, records without a key
      // would pile up here.
      retryAt = Math.min(retryAt, now);
    }
    if (!unsent.isEmpty() && unsent.peek().createdAt <= createdAtOrBefore) {
      failUnsent(createdAtOrBefore, ErrorCode.REQUEST_TIMED_OUT, deliveryTimeoutMessage(), effects);
    }
    if (settings.acks() == Acks.NONE) {
      completeTimedOutWithoutAck(now, effects);
    } else {
      for (OutgoingBatch batch : inFlight) {
        needsResend |=
            awaitsResponse(batch)
                && now - batch.lastSentAt() >= settings.requestTimeout().toNanos();
      }
    }
    maybeResetProducerId();
  }

  /**
   * Completes the batches whose request has timed out, because they are never retried with {@code
   * acks = 0}.
   */
  private void completeTimedOutWithoutAck(long now, List<ProducerEffect> effects) {
    long sentAtOrBefore = now - settings.requestTimeout().toNanos();
    inFlight.stream()
        .filter(batch -> batch.lastSentAt() <= sentAtOrBefore)
        .toList()
        .forEach(batch -> completeWithoutAck(batch, effects));
  }

  /** Fails all batches, because the producer has stopped or their transaction has failed. */
  void failPending(ErrorCode error, String reason, List<ProducerEffect> effects) {
    while (!inFlight.isEmpty()) {
      failBatch(inFlight.peek(), error, true, reason, effects);
    }
    failUnsent(Long.MAX_VALUE, error, reason, effects);
  }

  /** Fails the unsent batches that were created at or before the given time. */
  void failUnsent(
      long createdAtOrBefore, ErrorCode error, String reason, List<ProducerEffect> effects) {
    while (!unsent.isEmpty() && unsent.peek().createdAt <= createdAtOrBefore) {
      effects.add(new Failed(unsent.poll().complete(), error, partition, false, reason));
    }
  }

  private String deliveryTimeoutMessage() {
    return "no acknowledgement within the delivery timeout of " + settings.deliveryTimeout();
  }
}
