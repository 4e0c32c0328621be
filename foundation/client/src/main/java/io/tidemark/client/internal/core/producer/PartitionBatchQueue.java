package io.tidemark.client.internal.core.producer;

import static java.util.concurrent.TimeUnit.SECONDS;
import org.jspecify.annotations.Nullable;
import static io.tidemark.internal.time.Deadlines.NEVER;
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
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.LongSupplier;
import java.util.stream.Stream;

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
 */
final class PartitionBatchQueue {
  static final int MAX_IN_FLIGHT = 5;

  /** The multiple of the batch size to which a batch may grow while it cannot be sent. */
  private static final int BACKLOG_GROWTH_FACTOR = 4;

  /** Maximum size of a batch with several records, and of the setting for the batch size. */
  private static final int MAX_GATHERED_BYTES = 1 << 20;

  private static final long LONGEST_PAUSE_NANOS = SECONDS.toNanos(1);

  /**
   * Whether batches carry sequence numbers. These prevent duplicates only with acks=all, and would
   * cause errors with other settings.
   */
  private final boolean idempotent;

  private final int maxInFlight;

  private final int partition;
  private final ProducerCoreSettings settings;
  private final BufferPool pool;
  private final LongSupplier requestIds;
  private final Deque<OutgoingBatch> waiting = new ArrayDeque<>();
  private final Deque<OutgoingBatch> inFlight = new ArrayDeque<>();
  private final Map<Long, OutgoingBatch> byRequest = new HashMap<>();
  private long producerId = -1;

  /** The producer ID and epoch of the latest transaction, or null if none has begun. */
  private @Nullable TransactionalProducer transaction;

  private int nextSequence;
  private boolean hasSequenceGap;

  /** Uncompressed size of the last batch, as an estimate for the next one. */
  private int lastBytes = 1_024;

  private int lastCount = 8;

  /**
   * Whether the leader is known to have a batch of this producer ID. A leader without one accepts
   * any sequence as the first. If a later batch overtook the real first batch, the leader would
   * reject that one forever.
   */
  private boolean leaderKnowsProducer;

  private long retryAt;
  private long failingSince = NEVER;
  private boolean resend;
  private int leaderId = -1;
  private int leaderEpoch = -1;

  PartitionBatchQueue(
      int partition, ProducerCoreSettings settings, BufferPool pool, LongSupplier requestIds) {
    this.partition = partition;
    this.settings = settings;
    this.pool = pool;
    this.requestIds = requestIds;
    this.idempotent = settings.acks() == Acks.ALL;
    // Without sequences, a second batch could overtake a retry of the first.
    this.maxInFlight = settings.acks() == Acks.LEADER ? 1 : MAX_IN_FLIGHT;
  }

  /**
   * Adds a record to the newest batch or to a new one.
   *
   * @param maxBatchBytes the topic's maximum batch size
   * @param mayBegin whether a new batch may be created
   * @return false when the record was not added because it needs a new batch
   */
  boolean add(OutgoingRecord record, int maxBatchBytes, boolean mayBegin, long now) {
    OutgoingBatch last = waiting.peekLast();
    boolean fits =
        last != null
            && last.builder().estimatedBytesWith(record.bytes)
                <= Math.min(targetBatchBytes(), maxBatchBytes);
    if (!fits && !mayBegin) {
      return false;
    }
    if (!fits) {
      int room = Math.min(targetBatchBytes(), lastBytes + lastBytes / 8);
      RecordBatchBuilder builder = new RecordBatchBuilder(settings.compression(), pool, room);
      last = new OutgoingBatch(builder, lastCount + lastCount / 8, now);
      waiting.add(last);
    }
    last.add(record);
    return true;
  }

  /**
   * Returns the size up to which a batch is filled. It is larger while the maximum number of
   * batches is in flight: new batches must wait anyway, and fewer large batches cost all nodes
   * less. In a transaction, records wait for the commit anyway.
   */
  private int targetBatchBytes() {
    int usual = settings.batchBytes();
    return transaction == null && inFlight.size() < maxInFlight
        ? usual
        : Math.max(usual, Math.min(BACKLOG_GROWTH_FACTOR * usual, MAX_GATHERED_BYTES));
  }

  boolean hasLeader() {
    return leaderId >= 0;
  }

  /** Returns the batches that have no result yet, oldest first. */
  Stream<OutgoingBatch> unsettled() {
    return Stream.concat(inFlight.stream(), waiting.stream());
  }

  boolean isIdle() {
    return waiting.isEmpty() && inFlight.isEmpty();
  }

  boolean needsProducerId() {
    return idempotent
        && transaction == null
        && producerId < 0
        && !waiting.isEmpty()
        && inFlight.isEmpty();
  }

  /** Switches to a new producer ID, whose sequence numbers start at 0. */
  void producerIdGiven(long id) {
    producerId = id;
    nextSequence = 0;
    hasSequenceGap = false;
    leaderKnowsProducer = false;
  }

  /**
   * Starts a transaction. The leader requires its sequence numbers to start at 0, so the first
   * batch need not be sent alone.
   */
  void begin(TransactionalProducer producer) {
    producerIdGiven(producer.producerId());
    transaction = producer;
    leaderKnowsProducer = true;
  }

  /**
   * Forgets the leader after the topic was deleted and created again, because leader epochs then
   * start over.
   */
  void topicIsNew() {
    leaderId = -1;
    leaderEpoch = -1;
    leaderKnowsProducer = false;
  }

  /**
   * Sets the leader. After a change, all unacknowledged batches are sent to the new leader immediately.
   */
  void leaderIs(int leader, int epoch, long now) {
    if (epoch < leaderEpoch || (epoch == leaderEpoch && leader == leaderId)) {
      return;
    }
    leaderId = leader;
    leaderEpoch = epoch;
    failingSince = NEVER;
    resend = !inFlight.isEmpty() && settings.acks() != Acks.NONE;
    retryAt = now;
  }

  /** Resends the unacknowledged batches if a retry is due, and then sends the new batches that are ready. */
  void send(PartitionId id, boolean flushing, long now, List<ProducerEffect> out) {
    if (transaction != null && hasSequenceGap) {
      failPending(
          ErrorCode.TRANSACTION_ABORTABLE, "an earlier record of the transaction has failed", out);
    }
    if (leaderId < 0 || now < retryAt) {
      return;
    }
    if (resend) {
      resend = false;
      inFlight.stream().filter(b -> !b.isWritten()).forEach(b -> transmit(b, id, now, out));
    }
    while (maySendNext(flushing, now)) {
      OutgoingBatch batch = waiting.poll();
      if (idempotent) {
        batch.builder().producer(
            producerId, transaction == null ? 0 : transaction.epoch(), nextSequence);
      }
      // A flush sends a batch before it is full, so it lowers the size estimate only gradually.
      lastBytes = Math.max(batch.builder().estimatedBytes(), flushing ? lastBytes * 7 / 8 : 0);
      lastCount = batch.count();
      batch.seal(transaction != null);
      nextSequence = (int) ((nextSequence + (long) batch.count()) & Integer.MAX_VALUE);
      transmit(batch, id, now, out);
      inFlight.add(batch);
    }
  }

  /**
   * Returns whether {@link #send} would send something. It is called for each record and is usually
   * false.
   */
  boolean canSend(boolean flushing, long now) {
    return leaderId >= 0 && now >= retryAt && (resend || maySendNext(flushing, now));
  }

  /**
   * Returns when the next batch's linger time ends, or {@code NEVER} if no batch is
   * waiting only for that.
   */
  long lingersUntil(long now) {
    boolean onlyLingers =
        !waiting.isEmpty()
            && inFlight.isEmpty()
            && leaderId >= 0
            && now >= retryAt
            && hasIdentity();
    return onlyLingers ? waiting.peek().createdAt + settings.linger().toNanos() : NEVER;
  }

  private boolean maySendNext(boolean flushing, long now) {
    return !waiting.isEmpty()
        && inFlight.size() < (idempotent && !leaderKnowsProducer ? 1 : maxInFlight)
        && hasIdentity()
        && isDue(waiting.peek(), flushing, now);
  }

  /** Returns whether the queue has a producer ID without a gap in its sequence numbers, or needs no ID because it is not idempotent. */
  private boolean hasIdentity() {
    return !idempotent || (producerId >= 0 && !hasSequenceGap);
  }

  /** Returns whether a batch should stop waiting for more records, because it is full, its linger time has passed or it is being flushed. */
  private boolean isDue(OutgoingBatch batch, boolean flushing, long now) {
    boolean isFull = waiting.size() > 1 || batch.builder().estimatedBytes() >= targetBatchBytes();
    boolean hasWaited = flushing || now - batch.createdAt >= settings.linger().toNanos();
    // A batch that is not full waits while another is in flight. Under load, fewer small batches
    // make all of them faster. At the end of a transaction no record follows, so waiting gains
    // nothing.
    return isFull || (hasWaited && inFlight.isEmpty()) || (flushing && transaction != null);
  }

  private void transmit(OutgoingBatch batch, PartitionId id, long now, List<ProducerEffect> out) {
    batch.recordAttempt(requestIds.getAsLong(), now);
    byRequest.put(batch.latestRequestId(), batch);
    out.add(
        new SendBatch(
            batch.latestRequestId(),
            leaderId,
            new ProduceRequest(id, -1, settings.acks(), batch.bytes(), transaction)));
  }

  /**
   * Handles a produce response by acknowledging, retrying or failing its batch. A success counts for any attempt, whereas an error counts only for the latest attempt.
   *
   * @return whether to look up the leader
   */
  boolean answered(long requestId, ProduceResponse response, long now, List<ProducerEffect> out) {
    OutgoingBatch batch = byRequest.get(requestId);
    if (batch == null) {
      return false;
    }
    if (settings.acks() == Acks.NONE) {
      releaseBatch(batch, out);
      return response.error() != ErrorCode.NONE;
    }
    if (response.error() == ErrorCode.NONE) {
      batch.markWritten(response.baseOffset());
      failingSince = NEVER;
      leaderKnowsProducer = true;
      forget(batch);
      if (batch != inFlight.peek() && !resend) {
        // The leader responds in order, so the response to an older batch was lost.
        resendAfterPause(now);
      }
      acknowledge(out);
      return false;
    }
    if (requestId != batch.latestRequestId()) {
      return false;
    }
    // This batch may only have overtaken an earlier one, in which case resending both succeeds.
boolean behindUnsettled =
        response.error() == ErrorCode.OUT_OF_ORDER_SEQUENCE_NUMBER && batch != inFlight.peek();
    if (response.error().isRetriable() || behindUnsettled) {
      resendAfterPause(now);
    } else {
      fail(batch, response.error(), batch.attempts() > 1, response.message(), out);
    }
    return true;
  }

  /**
   * Schedules a retry after a backoff that grows the longer the failures last (as in KIP-580). A
   * change of leader ends the backoff.
   */
  private void resendAfterPause(long now) {
    resend = true;
    failingSince = Math.min(failingSince, now);
    long grown = Math.min((now - failingSince) / 4, LONGEST_PAUSE_NANOS);
    retryAt = Math.max(retryAt, now + Math.max(grown, settings.retryBackoff().toNanos()));
  }

  /** Reports the written batches at the head of the queue as successful. Results thus follow the order of the sequence numbers, even if the responses do not. */
  @SuppressWarnings("ByteBufferBackingArray") // The pool gets back the whole array.
  private void acknowledge(List<ProducerEffect> out) {
    while (!inFlight.isEmpty() && inFlight.peek().isWritten()) {
      OutgoingBatch batch = inFlight.poll();
      out.add(new Succeeded(batch.settle(), partition, batch.baseOffset()));
      if (batch.attempts() == 1) {
        // The leader's response shows that it has read the whole batch. With several attempts,
        // another copy may still be in transit.
        pool.give(batch.bytes().array());
      }
    }
    dropIdentity();
  }

  /** Reports a batch as successful without an offset. With {@code acks = 0}, this happens whether or not the leader has written the batch. */
  private void releaseBatch(OutgoingBatch batch, List<ProducerEffect> out) {
    forget(batch);
    inFlight.remove(batch);
    out.add(new Succeeded(batch.settle(), partition, -1));
  }

  private void forget(OutgoingBatch batch) {
    byRequest.values().removeIf(sent -> sent == batch);
  }

  /** Fails an in-flight batch permanently, which leaves a gap in the sequence numbers. */
  private void fail(
      OutgoingBatch batch,
      ErrorCode error,
      boolean mayBeWritten,
      String reason,
      List<ProducerEffect> out) {
    forget(batch);
    inFlight.remove(batch);
    failingSince = NEVER;
    out.add(new Failed(batch.settle(), error, partition, mayBeWritten, reason));
    hasSequenceGap = true;
    acknowledge(out);
  }

  /**
   * Discards the producer ID if its sequence numbers have a gap and no batch is in flight any more.
   */
  private void dropIdentity() {
    if (hasSequenceGap && inFlight.isEmpty()) {
      producerId = -1;
    }
  }

  /** Fails the batches whose delivery timeout has expired, and schedules a retry if a request has timed out. */
  void timePassed(long now, List<ProducerEffect> out) {
    long oldest = now - settings.deliveryTimeout().toNanos();
    while (!inFlight.isEmpty() && inFlight.peek().createdAt <= oldest) {
      fail(inFlight.peek(), ErrorCode.REQUEST_TIMED_OUT, true, timedOut(), out);
    }
    if (!waiting.isEmpty() && waiting.peek().createdAt <= oldest) {
      failWaiting(oldest, ErrorCode.REQUEST_TIMED_OUT, timedOut(), out);
    }
    if (settings.acks() == Acks.NONE) {
      releaseUnanswered(now, out);
    } else {
      for (OutgoingBatch batch : inFlight) {
        resend |= !batch.isWritten() && now - batch.lastSentAt() >= settings.requestTimeout().toNanos();
      }
    }
    dropIdentity();
  }

  /** Completes the batches whose request has timed out, because they are never retried with {@code acks = 0}. */
  private void releaseUnanswered(long now, List<ProducerEffect> out) {
    long unanswered = now - settings.requestTimeout().toNanos();
    inFlight.stream()
        .filter(batch -> batch.lastSentAt() <= unanswered)
        .toList()
        .forEach(batch -> releaseBatch(batch, out));
  }

  /** Fails all batches, because the producer has stopped or their transaction has failed. */
  void failPending(ErrorCode error, String reason, List<ProducerEffect> out) {
    while (!inFlight.isEmpty()) {
      fail(inFlight.peek(), error, true, reason, out);
    }
    failWaiting(Long.MAX_VALUE, error, reason, out);
  }

  /** Fails the unsent batches that were created at or before the given time. */
  void failWaiting(long oldest, ErrorCode error, String reason, List<ProducerEffect> out) {
    while (!waiting.isEmpty() && waiting.peek().createdAt <= oldest) {
      out.add(new Failed(waiting.poll().settle(), error, partition, false, reason));
    }
  }

  private String timedOut() {
    return "no acknowledgement within the delivery timeout of " + settings.deliveryTimeout();
  }
}
