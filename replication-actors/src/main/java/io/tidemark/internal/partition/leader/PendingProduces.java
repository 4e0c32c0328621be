package io.tidemark.internal.partition.leader;

import static io.tidemark.internal.invariant.Invariant.ACKS_ALL_WAITS_FOR_COMMIT;
import static io.tidemark.internal.invariant.Invariant.ONLY_DURABLE_RECORDS_ARE_ACKNOWLEDGED;
import static io.tidemark.internal.time.Deadlines.NEVER;
import static java.util.concurrent.TimeUnit.SECONDS;

import io.tidemark.common.Acks;
import io.tidemark.common.ErrorCode;
import io.tidemark.internal.log.LogEvent;
import io.tidemark.internal.log.LogEvent.BatchesAppended;
import io.tidemark.internal.log.LogState;
import io.tidemark.internal.log.producer.ProducerStates;
import io.tidemark.internal.log.producer.ProducerStates.Verdict;
import io.tidemark.internal.metadata.TimestampRules;
import io.tidemark.internal.metadata.TopicRestoreState;
import io.tidemark.internal.partition.model.ReplicaInput;
import io.tidemark.internal.partition.model.ReplicaMemoryAccount;
import io.tidemark.internal.partition.model.ReplicaTopicConfig;
import io.tidemark.internal.protocol.replica.ProduceRequest;
import io.tidemark.internal.protocol.replica.ProduceResponse;
import io.tidemark.internal.record.RecordBatch;
import io.tidemark.internal.replication.LogWriter;
import io.tidemark.internal.replication.ReplicaSettings;
import io.tidemark.internal.replication.ReplicaStep;
import io.tidemark.internal.replication.leader.LeaderCore;
import io.tidemark.internal.replication.leader.PendingBatches;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.Iterator;
import org.jspecify.annotations.Nullable;

/**
 * Handles produce requests on a partition's leader, from validation to the response.
 *
 * <p>It checks each batch's producer epoch and sequence number, so that a retry is acknowledged
 * without being appended again. Batches that arrive while the disk is busy share the next write.
 * The response waits for the leader's disk with acks=1, and for the high watermark with acks=all.
 *
 * <p>Invariant: each batch is checked against the log including all accepted batches, so that two
 * simultaneous retries cannot both be appended.
 */
public final class PendingProduces {
  private static final int MAX_WAITING = 10_000;

  /** How long a write may wait for the in-sync replicas before its result counts as unknown. */
  private static final long ACKS_TIMEOUT_NANOS = SECONDS.toNanos(30);

  private record PendingProduce(
      long token,
      Acks acks,
      long baseOffset,
      long endOffset,
      long logAppendTimeMs,
      long deadlineNanos) {}

  private final LeaderCore leader;
  private final InSyncReplicas isr;
  private final ReplicaSettings settings;
  private final LogWriter writer;
  private final PendingBatches pendingBatches;
  private final Deque<PendingProduce> awaitingDisk = new ArrayDeque<>();
  private final Deque<PendingProduce> awaitingCommit = new ArrayDeque<>();
  private final UnknownProducerPolicy unknownProducers;
  private final ReplicaMemoryAccount memory;
  private ProducerStates producers;

  private int pendingBytes;

  public PendingProduces(
      LeaderCore leader,
      InSyncReplicas isr,
      ReplicaSettings settings,
      LogWriter writer,
      UnknownProducerPolicy unknownProducers,
      ReplicaMemoryAccount memory) {
    this.memory = memory;
    this.unknownProducers = unknownProducers;
    this.leader = leader;
    this.isr = isr;
    this.pendingBatches = new PendingBatches(leader.epoch(), writer.log().endOffset());
    this.settings = settings;
    this.writer = writer;
    this.producers = writer.log().producers();
  }

  /**
   * Checks the format and size of the request's batch, and returns the valid batch with its
   * request. If there is no valid batch, it rejects the request and returns null.
   */
  public @Nullable ValidatedProduce validateOrReject(
      ReplicaInput.RequestReceived received, ProduceRequest request, ReplicaStep step) {
    long token = received.token();
    ReplicaTopicConfig topic = isr.view().topic();
    boolean isTrusted = received.internal() || (request.checked() && !topic.internal());
    if (isTrusted && request.batches().remaining() <= topic.maxBatchBytes()) {
      // Skip validation: a coordinator in this process has just built the batch, or a network
      // listener has already validated it.
      return new ValidatedProduce(
          received, request, RecordBatch.at(request.batches(), request.batches().position()));
    }
    if (topic.internal() && !received.internal()) {
      fail(
          token,
          ErrorCode.INVALID_TOPIC_EXCEPTION,
          "only brokers can write to this internal topic",
          step);
      return null;
    }
    ProduceValidation validation = ProduceValidation.of(request.batches(), topic);
    if (validation.batch() != null) {
      return new ValidatedProduce(received, request, validation.batch());
    }
    fail(token, validation.error(), validation.reason(), step);
    return null;
  }

  /** Returns the log end offset, including all accepted batches. */
  public long endOffset() {
    return pendingBatches.endOffset();
  }

  /** Returns the state of the log's producers, including all accepted batches. */
  ProducerStates producers() {
    return producers;
  }

  /** Appends a transaction's commit or abort marker, and responds when the marker is committed. */
  void appendMarker(long token, RecordBatch marker, ReplicaStep step) {
    if (checkMinIsrOrReject(token, step)) {
      accept(token, Acks.ALL, marker, /* fromNetwork= */ false, /* logAppendTimeMs= */ -1, step);
    }
  }

  /** Returns whether the ISR has its minimum size, and rejects the request if it does not. */
  private boolean checkMinIsrOrReject(long token, ReplicaStep step) {
    if (!isr.hasMinSize()) {
      String message =
          "%s replicas are in sync, but min.insync.replicas requires %s"
              .formatted(isr.size(), isr.view().effectiveMinInsync());
      fail(token, ErrorCode.NOT_ENOUGH_REPLICAS, message, step);
    }
    return isr.hasMinSize();
  }

  /** Checks a batch against the log, and appends it. */
  void append(ValidatedProduce write, ReplicaStep step) {
    ReplicaInput.RequestReceived received = write.received();
    long token = received.token();
    RecordBatch batch = write.batch();
    Acks acks = write.request().acks();
    if (acks == Acks.ALL && !checkMinIsrOrReject(token, step)) {
      unknownProducers.recordRejection(batch, producers, step.now());
      return;
    }
    if (!write.request().mayAppendAt(endOffset())) {
      // A replicated state pipelines its appends and states their offsets. A mismatch means that an
      // earlier batch, on which this one depends, was rejected.
      String message =
          "the batch belongs at offset %s, but the log ends at %s; nothing was written";
      fail(
          token,
          ErrorCode.NOT_ENOUGH_REPLICAS,
          message.formatted(write.request().expectedOffset(), endOffset()),
          step);
      return;
    }
    TopicRestoreState restore = isr.view().restore();
    if (restore.sealed()) {
      unknownProducers.recordRejection(batch, producers, step.now());
      fail(
          token,
          ErrorCode.NOT_ENOUGH_REPLICAS,
          "the cluster is being restored; nothing was written",
          step);
      return;
    }
    if (batch.isTransactional() && restore.fences(batch.producerId())) {
      fail(token, ErrorCode.INVALID_PRODUCER_EPOCH, TopicRestoreState.FENCED_MESSAGE, step);
      return;
    }
    String memoryFullReason = memory.rejectionReason(batch, producers);
    if (memoryFullReason != null) {
      unknownProducers.recordRejection(batch, producers, step.now());
      fail(token, ErrorCode.MEMORY_FULL, memoryFullReason, step);
      return;
    }
    // Internal writers are exempt from this memory limit. A rejection would force a coordinator or
    // a replicated state's leader to restart, and they have limits of their own.
    if (!received.internal()
        && !memory.acceptsWrites()
        && producers.check(batch) instanceof Verdict.Accept) {
      rejectAsOverloaded(token, batch, step);
      return;
    }
    Verdict verdict = producers.check(batch);
    if (verdict instanceof Verdict.Duplicate duplicate) {
      awaitAcks(token, acks, duplicate.baseOffset(), duplicate.lastOffset() + 1, step);
    } else if (verdict instanceof Verdict.OutOfOrder order) {
      String message =
          "sequence %s of producer %s is out of order; expected %s"
              .formatted(batch.baseSequence(), batch.producerId(), order.expectedSequence());
      fail(token, ErrorCode.OUT_OF_ORDER_SEQUENCE_NUMBER, message, step);
    } else if (verdict instanceof Verdict.Fenced fenced) {
      String message =
          "epoch %s of producer %s was replaced by epoch %s"
              .formatted(batch.producerEpoch(), batch.producerId(), fenced.currentEpoch());
      fail(token, ErrorCode.INVALID_PRODUCER_EPOCH, message, step);
    } else if (!(verdict instanceof Verdict.Accept)) {
      throw new IllegalArgumentException("unknown verdict " + verdict);
    } else if (!unknownProducers.tryAccept(batch, producers, step.now())) {
      // Use NOT_ENOUGH_REPLICAS, because all clients retry it and take it to mean that nothing was
      // written.
      String message =
          "the leader has no batch of producer %s before sequence %s; retry from the first one that has no result"
              .formatted(batch.producerId(), batch.baseSequence());
      fail(token, ErrorCode.NOT_ENOUGH_REPLICAS, message, step);
    } else {
      applyTimestampRules(write, step);
    }
  }

  /**
   * Rejects a batch with invalid timestamps, and otherwise accepts it. If the topic uses the log
   * append time, the batch is stamped with that time first.
   */
  private void applyTimestampRules(ValidatedProduce write, ReplicaStep step) {
    long token = write.received().token();
    long wallClockMs = write.received().wallClockMs();
    Acks acks = write.request().acks();
    RecordBatch batch = write.batch();
    TimestampRules rules = isr.view().topic().timestamps();
    String problem = rules.problemOf(batch, wallClockMs);
    if (problem != null) {
      fail(token, ErrorCode.INVALID_TIMESTAMP, problem, step);
    } else if (rules.logAppendTime()) {
      accept(token, acks, batch.withLogAppendTime(wallClockMs), false, wallClockMs, step);
    } else {
      accept(token, acks, batch, write.request().received(), -1, step);
    }
  }

  /**
   * Assigns offsets to a batch and queues it for the disk, or rejects it if too much is already
   * waiting.
   */
  private void accept(
      long token,
      Acks acks,
      RecordBatch batch,
      boolean fromNetwork,
      long logAppendTimeMs,
      ReplicaStep step) {
    // The byte limit does not apply while nothing is pending, or a batch larger than the limit
    // could never be written.
    if ((pendingBytes > 0 && pendingBytes + batch.sizeInBytes() > settings.pendingMaxBytes())
        || waitingRequests() >= MAX_WAITING) {
      rejectAsOverloaded(token, batch, step);
      return;
    }
    long baseOffset = pendingBatches.endOffset();
    producers = producers.append(batch, baseOffset, leader.highWatermark());
    pendingBatches.add(batch, fromNetwork);
    pendingBytes += batch.sizeInBytes();
    memory.setUnwrittenBytes(pendingBytes);
    long deadlineNanos = step.now() + ACKS_TIMEOUT_NANOS;
    awaitAcks(
        new PendingProduce(
            token, acks, baseOffset, pendingBatches.endOffset(), logAppendTimeMs, deadlineNanos),
        step);
    maybeStartWrite(step);
  }

  /** Rejects a batch with a retriable error, because too many writes are waiting. */
  private void rejectAsOverloaded(long token, RecordBatch batch, ReplicaStep step) {
    unknownProducers.recordRejection(batch, producers, step.now());
    String message =
        "the leader's disk is too slow: %s bytes and %s requests are waiting; nothing was written"
            .formatted(pendingBytes, waitingRequests());
    fail(token, ErrorCode.REQUEST_TIMED_OUT, message, step);
  }

  /**
   * Acknowledges a retry of records that were already accepted, as soon as they are as durable as
   * {@code acks} requires. If too many requests are waiting, a retry that would also have to wait
   * fails with a retriable error.
   */
  void awaitAcks(long token, Acks acks, long baseOffset, long endOffset, ReplicaStep step) {

    var retry =
        new PendingProduce(token, acks, baseOffset, endOffset, -1, step.now() + ACKS_TIMEOUT_NANOS);
    if (!hasRequiredAcks(retry) && waitingRequests() >= MAX_WAITING) {
      String message =
          "%s requests are already waiting for the leader's disk or the in-sync replicas; an earlier attempt of this write was accepted, and may still be committed"
              .formatted(waitingRequests());
      fail(token, ErrorCode.REQUEST_TIMED_OUT, message, step);
      return;
    }
    awaitAcks(retry, step);
  }

  private void awaitAcks(PendingProduce waiting, ReplicaStep step) {
    if (hasRequiredAcks(waiting)) {
      respondWithOffset(waiting, step);
    } else if (waiting.acks() == Acks.LEADER) {
      awaitingDisk.add(waiting);
    } else if (waiting.acks() == Acks.ALL) {
      awaitingCommit.add(waiting);
    }
  }

  private int waitingRequests() {
    return awaitingCommit.size() + awaitingDisk.size();
  }

  private boolean hasRequiredAcks(PendingProduce waiting) {
    return switch (waiting.acks()) {
      case NONE -> true;
      case LEADER -> waiting.endOffset() <= writer.log().endOffset();
      case ALL -> waiting.endOffset() <= leader.highWatermark();
    };
  }

  /**
   * Writes the collected batches if the disk is free. Otherwise they wait, together with further
   * batches.
   */
  public void maybeStartWrite(ReplicaStep step) {
    if (writer.isBusy() || pendingBatches.isEmpty()) {
      return;
    }
    writer.write(
        new BatchesAppended(pendingBatches.drainNextWrite(), leader.highWatermark()), step);
  }

  /**
   * Releases the memory of a durable append, or applies the expiry of producers that another
   * durable event has caused.
   */
  public void handlePersisted(LogEvent event) {
    if (event instanceof BatchesAppended appended) {
      pendingBytes -= appended.batches().remaining();
      memory.setUnwrittenBytes(pendingBytes);
    } else if (event instanceof LogEvent.ProducersAged aged) {
      producers = producers.advanceHour(aged.highWatermark(), aged.expiresIdleProducers());
    } else {
      LogState log = writer.log();
      producers =
          producers.truncateFromStart(Math.max(log.startOffset(), log.compaction().endOffset()));
    }
  }

  /**
   * Responds to the produce requests whose records have become durable (acks=1) or committed
   * (acks=all).
   */
  public void completeAcknowledged(ReplicaStep step) {
    completeAcknowledgedIn(awaitingDisk, step);
    completeAcknowledgedIn(awaitingCommit, step);
  }

  /**
   * Responds to the queue's requests that have their required acknowledgements. It checks the whole
   * queue, because a retry may wait for a lower offset than the requests before it.
   */
  private void completeAcknowledgedIn(Deque<PendingProduce> queue, ReplicaStep step) {
    for (Iterator<PendingProduce> iterator = queue.iterator(); iterator.hasNext(); ) {
      PendingProduce waiting = iterator.next();
      if (hasRequiredAcks(waiting)) {
        iterator.remove();
        respondWithOffset(waiting, step);
      }
    }
  }

  private void respondWithOffset(PendingProduce waiting, ReplicaStep step) {
    LogState log = writer.log();
    ONLY_DURABLE_RECORDS_ARE_ACKNOWLEDGED.check(
        waiting.acks() == Acks.NONE || waiting.endOffset() <= log.endOffset(),
        "the batch ends at offset %s, log end offset %s",
        waiting.endOffset(),
        log.endOffset());
    ACKS_ALL_WAITS_FOR_COMMIT.check(
        waiting.acks() != Acks.ALL || waiting.endOffset() <= leader.highWatermark(),
        "the batch ends at offset %s, high watermark %s",
        waiting.endOffset(),
        leader.highWatermark());
    step.respond(
        waiting.token(),
        new ProduceResponse(
            ErrorCode.NONE,
            waiting.baseOffset(),
            log.startOffset(),
            leader.currentLeader(),
            "",
            waiting.logAppendTimeMs()));
  }

  /** Fails the requests whose records were not committed in time. */
  public void handleTimePassed(ReplicaStep step) {
    while (!awaitingCommit.isEmpty() && awaitingCommit.peek().deadlineNanos() <= step.now()) {
      fail(
          awaitingCommit.poll().token(),
          ErrorCode.REQUEST_TIMED_OUT,
          "the record was written, but not all in-sync replicas have confirmed it",
          step);
    }
  }

  public long nextDeadline() {
    return awaitingCommit.isEmpty() ? NEVER : awaitingCommit.peek().deadlineNanos();
  }

  /**
   * Fails all waiting requests, because the leadership has ended. It is unknown whether the next
   * leader's log has the waiting writes.
   */
  public void failAll(ErrorCode error, String message, ReplicaStep step) {
    awaitingDisk.forEach(waiting -> fail(waiting.token(), error, message, step));
    awaitingCommit.forEach(waiting -> fail(waiting.token(), error, message, step));
    awaitingDisk.clear();
    awaitingCommit.clear();
    memory.setUnwrittenBytes(0);
  }

  void fail(long token, ErrorCode error, String message, ReplicaStep step) {
    step.respond(token, ProduceResponse.failed(error, leader.self(), leader.epoch(), message));
  }
}
