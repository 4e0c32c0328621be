package io.tidemark.client.internal.core.producer;

import static java.util.concurrent.TimeUnit.SECONDS;
import static java.util.concurrent.TimeUnit.MILLISECONDS;
import org.jspecify.annotations.Nullable;
import static io.tidemark.internal.time.Deadlines.NEVER;
import io.tidemark.client.internal.core.producer.ProducerEffect.AskProducerId;
import io.tidemark.client.internal.core.producer.ProducerEffect.AskTopic;
import io.tidemark.client.internal.core.producer.ProducerEffect.Failed;
import io.tidemark.client.internal.core.producer.ProducerEffect.Settled;
import io.tidemark.common.ErrorCode;
import io.tidemark.internal.protocol.PartitionId;
import io.tidemark.internal.protocol.TransactionalProducer;
import io.tidemark.internal.protocol.controller.ControllerResponse;
import io.tidemark.internal.protocol.metadata.PartitionState;
import io.tidemark.internal.protocol.replica.ProduceResponse;
import io.tidemark.internal.retry.RequestIdGenerator;
import io.tidemark.internal.retry.RetryState;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.UUID;
import java.util.function.IntPredicate;

/**
 * Implements a producer's logic for one topic. It assigns records to partitions, requests metadata
 * and producer IDs, and keeps a {@link PartitionBatchQueue} for each partition, which batches and
 * retries the records. This class performs no I/O, and returns {@link ProducerEffect}s for its
 * actor to carry out.
 *
 * <p>Invariant: with {@code acks = all}, a partition's records are acknowledged in order, and no
 * retry writes a record twice, even after a change of leader.
 */
public final class ProducerCore {
  /** The interval between metadata requests while records are unacknowledged. */
  private static final long LOOKUP_NANOS = MILLISECONDS.toNanos(200);

  private static final long ID_ANSWER_NANOS = SECONDS.toNanos(1);
  private static final long MIN_AGE_MS = 5_000;

  /** How much each partition adds to the metadata's maximum age, so that large metadata is refreshed less often. */
  private static final long AGE_PER_PARTITION_MS = 10;

  /**
   * A request ID modulo this value is the partition, so routing a response needs no map in which
   * unanswered requests would accumulate.
   */
  private static final long REQUEST_STRIDE = 1 << 16;

  /**
   * A record whose topic or partition is not known yet, perhaps because it was only just created,
   * or a flush that follows such a record. Records for known partitions do not wait for these
   * entries.
   */
  private sealed interface AwaitingMetadata {}

  private record EarlyRecord(OutgoingRecord record, long at) implements AwaitingMetadata {}

  private record EarlyFlush(long token) implements AwaitingMetadata {}

  private final ProducerCoreSettings settings;
  private final String topic;
  private final Partitioner partitioner;
  private final IntPredicate withLeader = this::hasLeader;
  private final List<PartitionBatchQueue> queues = new ArrayList<>();
  private final Deque<AwaitingMetadata> awaitingMetadata = new ArrayDeque<>();
  private final Set<PartitionBatchQueue> withoutId = new LinkedHashSet<>();
  private final PendingFlushes flushes = new PendingFlushes();
  private final BufferPool pool = new BufferPool();
  private @Nullable UUID topicId;
  private @Nullable TransactionalProducer transaction;
  private int maxBatchBytes;

  /**
   * The topic's current number of partitions. There are more queues than this if the topic was
   * created again with fewer partitions.
   */
  private int partitionCount;

  private long nextRequestId;
  private long lookupAt;
  private final RetryState idRequest = new RetryState(new RequestIdGenerator(1));
  private long lingersUntil = NEVER;

  /**
   * Creates the core for one topic, whose metadata is requested when the first record arrives.
   *
   * @param firstPartition selects the first partition for records without a key, modulo the number of partitions
   */
  public ProducerCore(String topic, ProducerCoreSettings settings, int firstPartition) {
    this.topic = topic;
    this.partitioner = new Partitioner(firstPartition);
    this.settings = settings;
  }

  /** Makes the following records part of a new transaction. All earlier records must already have a result. */
  public void begin(TransactionalProducer producer) {
    transaction = producer;
    queues.forEach(queue -> queue.begin(producer));
  }

  /** Adds a record to a batch, and sends the batch if it is ready. A record whose topic or partition is unknown waits for metadata first. */
  public List<ProducerEffect> send(OutgoingRecord record, long now) {
    if (topicId == null || record.partition >= partitionCount) {
      awaitingMetadata.add(new EarlyRecord(record, now));
      List<ProducerEffect> out = new ArrayList<>();
      lookUp(now, out);
      return out;
    }
    return accept(record, now);
  }

  /** Chooses the record's partition and appends the record to a batch, unless it is too large. */
  private List<ProducerEffect> accept(OutgoingRecord record, long now) {
    int partition = partitioner.choose(record, partitionCount, withLeader);
    if (record.bytes > maxBatchBytes) {
      String reason =
          ("the record needs %s bytes, but the limit is %s; it follows from the topic's max-message-bytes, and from"
                  + " akka.remote.artery.advanced.maximum-frame-size on this client and the brokers")
              .formatted(record.bytes, maxBatchBytes);
      return List.of(refusal(record, partition, ErrorCode.MESSAGE_TOO_LARGE, reason));
    }
    // When the sticky partition would need a new batch, records without a key move on (KIP-480).
boolean mayBegin = !Partitioner.isFree(record);
    if (!queues.get(partition).add(record, maxBatchBytes, mayBegin, now)) {
      partition = partitioner.next(partitionCount, withLeader);
      queues.get(partition).add(record, maxBatchBytes, true, now);
    }
    PartitionBatchQueue queue = queues.get(partition);
    if (!queue.needsProducerId() && !queue.canSend(flushes.isAnyWaiting(), now)) {
      lingersUntil = Math.min(lingersUntil, queue.lingersUntil(now));
      return List.of();
    }
    List<ProducerEffect> out = new ArrayList<>();
    sendDueBatches(queue, partition, now, out);
    return out;
  }

  private boolean hasLeader(int partition) {
    return queues.get(partition).hasLeader();
  }

  private static Failed refusal(
      OutgoingRecord record, int partition, ErrorCode error, String reason) {
    Settled alone = new Settled(List.of(record.callback), record.bytes);
    return new Failed(alone, error, partition, false, reason);
  }

  private void sendDueBatches(
      PartitionBatchQueue queue, int partition, long now, List<ProducerEffect> out) {
    if (queue.needsProducerId()) {
      withoutId.add(queue);
      askId(now, out);
    }
    queue.send(partitionId(partition), flushes.isAnyWaiting(), now, out);
    lingersUntil = Math.min(lingersUntil, queue.lingersUntil(now));
  }

  private PartitionId partitionId(int partition) { if (topicId == null) { throw new IllegalStateException("partition queues exist only after the topic ID is known"); } return new PartitionId(topicId, partition); }

private void askId(long now, List<ProducerEffect> out) {
    if (idRequest.isDue(now)) {
      out.add(new AskProducerId(idRequest.send(now + ID_ANSWER_NANOS)));
    }
  }

  /** Handles the controller's response to {@link AskProducerId}. */
  public List<ProducerEffect> idAnswered(long requestId, ControllerResponse response, long now) {
    if (!idRequest.awaits(requestId)) {
      return List.of();
    }
    if (response instanceof ControllerResponse.ProducerIdGiven given
        && given.error() == ErrorCode.NONE) {
      return producerIdGiven(given.producerId(), now);
    }
    // The next tick asks again, if a partition still needs an ID.
    idRequest.end(now);
    if (response instanceof ControllerResponse.Failed failed && failed.error() == ErrorCode.CLUSTER_AUTHORIZATION_FAILED) { return denied(failed.error(), failed.message()); }
return List.of();
  }

  /**
   * Sets a new producer ID for all partitions that need one. Each partition has its own sequence numbers.
   */
  List<ProducerEffect> producerIdGiven(long id, long now) {
    List<ProducerEffect> out = new ArrayList<>();
    idRequest.end(0);
    List<PartitionBatchQueue> waiting = List.copyOf(withoutId);
    withoutId.clear();
    for (PartitionBatchQueue queue : waiting) {
      queue.producerIdGiven(id);
      sendDueBatches(queue, queues.indexOf(queue), now, out);
    }
    flushes.settle(out);
    return out;
  }

  /**
   * Updates the partitions and their leaders from a broker's metadata, and sends the records that were waiting for it.
   *
   * @param id null when the broker does not know the topic
   */
  public List<ProducerEffect> topicDescribed(
      @Nullable UUID id, int newMaxBatchBytes, List<PartitionState> partitions, long now) {
    List<ProducerEffect> out = new ArrayList<>();
    if (id == null || partitions.isEmpty()) {
      return out;
    }
    if (topicId != null && !topicId.equals(id)) {
      queues.forEach(PartitionBatchQueue::topicIsNew);
    }
    partitionCount = Math.max(id.equals(topicId) ? partitionCount : 0, partitions.size());
    topicId = id;
    maxBatchBytes = newMaxBatchBytes;
    while (queues.size() < partitions.size()) {
      int partition = queues.size();
      queues.add(
          new PartitionBatchQueue(
              partition, settings, pool, () -> nextRequestId++ * REQUEST_STRIDE + partition));
      if (transaction != null) {
        queues.get(partition).begin(transaction);
      }
    }
    for (int i = 0; i < partitions.size(); i++) {
      queues.get(i).leaderIs(partitions.get(i).leader(), partitions.get(i).leaderEpoch(), now);
    }
    acceptEarly(now, out);
    sendAllDueBatches(now, out);
    flushes.settle(out);
    return out;
  }

  /**
   * Queues the waiting records whose partitions are now known. The other records fail only after
   * the request timeout, because this broker's metadata may be out of date.
   */
  private void acceptEarly(long now, List<ProducerEffect> out) {
    List<AwaitingMetadata> waiting = List.copyOf(awaitingMetadata);
    awaitingMetadata.clear();
    for (AwaitingMetadata next : waiting) {
      if (next instanceof EarlyRecord sent && sent.record().partition < partitionCount) {
        out.addAll(accept(sent.record(), now));
      } else if (next instanceof EarlyFlush flush && awaitingMetadata.isEmpty()) {
        flushes.add(flush.token(), unsettled());
      } else {
        awaitingMetadata.add(next);
      }
    }
    if (!awaitingMetadata.isEmpty()) {
      failEarly(
          now - settings.requestTimeout().toNanos(),
          ErrorCode.UNKNOWN_TOPIC_OR_PARTITION,
          notFound(),
          out);
    }
  }

  private String notFound() {
    if (topicId == null) { return "topic '%s' was not found within the delivery timeout of %s; create it, or check the name"
            .formatted(topic, settings.deliveryTimeout()); }
return "topic '%s' only has partitions 0 to %s".formatted(topic, partitionCount - 1);
  }

  /**
   * Returns how often to refresh the topic's metadata, even while idle, so that producers agree on the partition of a
   * key after partitions were added.
   */
  public Duration metadataMaxAge() {
    return Duration.ofMillis(Math.max(MIN_AGE_MS, AGE_PER_PARTITION_MS * partitionCount));
  }

  public List<ProducerEffect> answered(long requestId, ProduceResponse response, long now) {
    List<ProducerEffect> out = new ArrayList<>();
    int partition = (int) (requestId % REQUEST_STRIDE);
    PartitionBatchQueue queue = queues.get(partition);
    if (queue.answered(requestId, response, now, out)) {
      lookUp(now, out);
    }
    sendDueBatches(queue, partition, now, out);
    flushes.settle(out);
    return out;
  }

  /** Starts a flush, which ends the batches' linger time. A {@link ProducerEffect.Flushed} with this token follows when all earlier records have a result. */
  public List<ProducerEffect> flush(long token, long now) {
    List<ProducerEffect> out = new ArrayList<>();
    if (awaitingMetadata.isEmpty()) {
      flushes.add(token, unsettled());
    } else {
      awaitingMetadata.add(new EarlyFlush(token));
    }
    sendAllDueBatches(now, out);
    flushes.settle(out);
    return out;
  }

  /** Fails the records whose delivery timeout has expired, refreshes the metadata while records are pending, and sends the batches and retries that are due. */
  public List<ProducerEffect> timePassed(long now) {
    List<ProducerEffect> out = new ArrayList<>();
    lingersUntil = NEVER;
    boolean waits = !awaitingMetadata.isEmpty();
    for (PartitionBatchQueue queue : queues) {
      queue.timePassed(now, out);
      waits |= !queue.isIdle();
    }
    if (!awaitingMetadata.isEmpty()) {
      failEarly(
          now - settings.deliveryTimeout().toNanos(),
          ErrorCode.UNKNOWN_TOPIC_OR_PARTITION,
          notFound(),
          out);
    }
    if (waits && now >= lookupAt) {
      lookUp(now, out);
    }
    sendAllDueBatches(now, out);
    flushes.settle(out);
    return out;
  }

  /**
   * Frees the pooled buffers if no record is pending. Call this method only after some idle time,
   * so that the buffers survive the short pause between two transactions.
   */
  public void releaseBuffers() {
    if (isIdle()) {
      pool.clear();
    }
  }

  private List<OutgoingBatch> unsettled() {
    return queues.stream().flatMap(PartitionBatchQueue::unsettled).toList();
  }

  /**
   * Fails the records that have been waiting for metadata since {@code oldest} or earlier. A flush
   * that was queued behind them goes on to wait for the existing batches.
   */
  private void failEarly(long oldest, ErrorCode error, String reason, List<ProducerEffect> out) {
    for (AwaitingMetadata next = awaitingMetadata.peek();
        next != null;
        next = awaitingMetadata.peek()) {
      if (next instanceof EarlyFlush flush) {
        flushes.add(flush.token(), unsettled());
      } else if (next instanceof EarlyRecord sent && sent.at() <= oldest) {
        out.add(
            refusal(sent.record(), topicId == null ? -1 : sent.record().partition, error, reason));
      } else {
        return;
      }
      awaitingMetadata.poll();
    }
  }

  /** Fails the records that are not sent yet, because the client is not authorized. */
  public List<ProducerEffect> denied(ErrorCode error, String reason) {
    List<ProducerEffect> out = new ArrayList<>();
    failEarly(Long.MAX_VALUE, error, reason, out);
    queues.forEach(queue -> queue.failWaiting(Long.MAX_VALUE, error, reason, out));
    withoutId.clear();
    flushes.settle(out);
    return out;
  }

  /** Fails all unacknowledged records, because the producer has ended. */
  public List<ProducerEffect> failPending(String reason) {
    List<ProducerEffect> out = new ArrayList<>();
    String notFound =
        "%s before topic '%s' was found; check that it exists".formatted(reason, topic);
    failEarly(Long.MAX_VALUE, ErrorCode.CLIENT_CLOSED, topicId == null ? notFound : reason, out);
    queues.forEach(queue -> queue.failPending(ErrorCode.CLIENT_CLOSED, reason, out));
    flushes.settle(out);
    return out;
  }

  private void lookUp(long now, List<ProducerEffect> out) {
    if (now >= lookupAt || lookupAt - now > LOOKUP_NANOS) {
      lookupAt = now + LOOKUP_NANOS;
      out.add(new AskTopic());
    }
  }

  private void sendAllDueBatches(long now, List<ProducerEffect> out) {
    for (int i = 0; i < queues.size(); i++) {
      sendDueBatches(queues.get(i), i, now, out);
    }
  }

  /** Returns when the next batch's linger time ends, or {@code NEVER} if no batch is lingering. Call {@link #timePassed} precisely then, whereas all other timeouts may be handled about 10 ms late. */
  public long lingersUntil() {
    return lingersUntil;
  }

  /**
   * Returns whether no record is unacknowledged, so that {@link #timePassed} need not be called.
   */
  public boolean isIdle() {
    if (!awaitingMetadata.isEmpty()) {
      return false;
    }
    for (PartitionBatchQueue queue : queues) {
      if (!queue.isIdle()) {
        return false;
      }
    }
    return true;
  }
}
