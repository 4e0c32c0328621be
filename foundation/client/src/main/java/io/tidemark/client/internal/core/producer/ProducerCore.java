package io.tidemark.client.internal.core.producer;

import static io.tidemark.internal.time.Deadlines.NEVER;
import static java.util.concurrent.TimeUnit.MILLISECONDS;
import static java.util.concurrent.TimeUnit.SECONDS;

import io.tidemark.client.internal.core.producer.ProducerEffect.Failed;
import io.tidemark.client.internal.core.producer.ProducerEffect.RequestMetadata;
import io.tidemark.client.internal.core.producer.ProducerEffect.RequestProducerId;
import io.tidemark.common.Compression;
import io.tidemark.common.ErrorCode;
import io.tidemark.internal.protocol.PartitionId;
import io.tidemark.internal.protocol.TransactionalProducer;
import io.tidemark.internal.protocol.controller.ControllerResponse;
import io.tidemark.internal.protocol.metadata.PartitionState;
import io.tidemark.internal.protocol.replica.ProduceResponse;
import io.tidemark.internal.retry.RequestIdGenerator;
import io.tidemark.internal.retry.RetryState;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.Deque;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.UUID;
import java.util.function.IntPredicate;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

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
  private static final long METADATA_INTERVAL_NANOS = MILLISECONDS.toNanos(200);

  private static final long PRODUCER_ID_TIMEOUT_NANOS = SECONDS.toNanos(1);
  private static final long MIN_METADATA_AGE_MS = 5_000;

  /**
   * How much each partition adds to the metadata's maximum age, so that large metadata is refreshed
   * less often.
   */
  private static final long METADATA_AGE_PER_PARTITION_MS = 10;

  /**
   * Records without a key avoid a partition that has this many more waiting batches than another.
   */
  private static final int EXCESS_BACKLOG = 3;

  /**
   * A request ID modulo this value is the partition, so routing a response needs no map in which
   * unanswered requests would accumulate.
   */
  private static final long REQUEST_ID_STRIDE = 1 << 16;

  /**
   * A record whose topic or partition is not known yet, perhaps because it was only just created,
   * or a flush that follows such a record. Records for known partitions do not wait for these
   * entries.
   */
  private sealed interface AwaitingMetadata {}

  private record DeferredRecord(OutgoingRecord record, long submittedAt)
      implements AwaitingMetadata {}

  private record DeferredFlush(long token) implements AwaitingMetadata {}

  /** What the producer knows about its topic's partitions. Records wait unless it is current. */
  private enum TopicState {
    /** No broker has described the topic yet, or this client has deleted it. */
    NOT_FOUND,
    /** This client has changed the partitions, and no metadata has arrived since. */
    AWAITING_CHANGE,
    CURRENT
  }

  private final ProducerCoreSettings settings;
  private final String topic;
  private final Partitioner partitioner;
  private final IntPredicate isAvailable = this::isAvailable;
  private final List<PartitionBatchQueue> queues = new ArrayList<>();
  private final Deque<AwaitingMetadata> awaitingMetadata = new ArrayDeque<>();
  private final Set<PartitionBatchQueue> queuesNeedingProducerId = new LinkedHashSet<>();
  private final PendingFlushes flushes = new PendingFlushes();
  private final LeaderActivity activity = new LeaderActivity();
  private final BufferPool pool = new BufferPool();
  private @Nullable UUID topicId;
  private @Nullable TransactionalProducer transaction;
  private int maxBatchBytes;

  private TopicState topicState = TopicState.NOT_FOUND;

  /** True from a change of the topic's settings by this client until the next metadata. */
  private boolean hasOutdatedSettings;

  /**
   * The topic's current number of partitions. There are more queues than this if the topic was
   * created again with fewer partitions.
   */
  private int partitionCount;

  /**
   * The ID with which every partition begins, or −1 until the producer has one. Sequence numbers
   * are counted per partition, so a running producer needs no controller for a further partition.
   */
  private long firstProducerId = -1;

  private long nextRequestId;
  private long nextMetadataRequestAt;
  private final RetryState producerIdRequest = new RetryState(new RequestIdGenerator(1));
  private long lingerDeadline = NEVER;

  /**
   * Creates the core for one topic, whose metadata is requested when the first record arrives.
   *
   * @param firstPartition selects the first partition for records without a key, modulo the number
   *     of partitions
   */
  public ProducerCore(String topic, ProducerCoreSettings settings, int firstPartition) {
    this.topic = topic;
    this.partitioner = new Partitioner(firstPartition);
    this.settings = settings;
  }

  /**
   * Makes the following records part of a new transaction. All earlier records must already have a
   * result.
   */
  public void beginTransaction(TransactionalProducer producer) {
    transaction = producer;
    queues.forEach(queue -> queue.beginTransaction(producer));
  }

  /**
   * Adds a record to a batch, and sends the batch if it is ready. A record whose topic or partition
   * is unknown waits for metadata first. Call {@link #sendToIdleLeaders} after the last record that
   * is at hand.
   */
  public List<ProducerEffect> send(OutgoingRecord record, long now) {
    if (topicState != TopicState.CURRENT || record.partition >= partitionCount) {
      awaitingMetadata.add(new DeferredRecord(record, now));
      List<ProducerEffect> effects = new ArrayList<>();
      maybeRequestMetadata(now, effects);
      return effects;
    }
    if (hasOutdatedSettings) {
      List<ProducerEffect> effects = new ArrayList<>(append(record, now));
      maybeRequestMetadata(now, effects);
      return effects;
    }
    return append(record, now);
  }

  /**
   * Makes further records wait for new metadata, because the producer's own client has created or
   * deleted the topic, or added partitions. A key may belong to another partition now.
   */
  public void handleTopicChanged() {
    topicState = TopicState.AWAITING_CHANGE;
    nextMetadataRequestAt = 0;
  }

  /**
   * Makes further records request new metadata, because the producer's own client has changed the
   * topic's settings. No record waits for it, since no broker may have it while the quorum is down.
   * That includes a record above the old size limit, which later records would have to overtake or
   * wait for.
   */
  public void handleSettingsChanged() {
    hasOutdatedSettings = true;
    nextMetadataRequestAt = 0;
  }

  /** Chooses the record's partition and appends the record to a batch, unless it is too large. */
  private List<ProducerEffect> append(OutgoingRecord record, long now) {
    int partition = partitioner.choose(record, partitionCount, isAvailable);
    // When the sticky partition would need a new batch, records without a key move on (KIP-480).
    boolean mayStartBatch = !Partitioner.usesStickyPartition(record);
    if (mayExceedLimit(record)) {
      ByteBuffer batch = record.encodeAlone(settings.compression(), maxBatchBytes);
      if (batch == null) {
        return List.of(
            rejectionOf(record, partition, ErrorCode.MESSAGE_TOO_LARGE, tooLargeReason(record)));
      }
      if (!mayStartBatch) {
        partition = advanceStickyPartition();
      }
      queues.get(partition).addEncoded(record, batch, now);
    } else if (!queues.get(partition).add(record, maxBatchBytes, mayStartBatch, now)) {
      partition = advanceStickyPartition();
      queues.get(partition).add(record, maxBatchBytes, true, now);
    }
    PartitionBatchQueue queue = queues.get(partition);
    if (!queue.needsProducerId() && !queue.canSend(flushes.isAnyWaiting(), now)) {
      trackState(queue, partition, now);
      return List.of();
    }
    List<ProducerEffect> effects = new ArrayList<>();
    sendDueBatches(queue, partition, now, effects);
    return effects;
  }

  /**
   * Returns the next partition for records without a key. It passes over partitions that have
   * fallen behind, where such records would otherwise pile up until they have no buffer left.
   */
  private int advanceStickyPartition() {
    int next = partitioner.advanceStickyPartition(partitionCount, isAvailable);
    if (queues.get(next).backlog() < EXCESS_BACKLOG || !isAvailable(next)) {
      return next;
    }
    int shortestBacklog =
        IntStream.range(0, partitionCount)
            .filter(isAvailable)
            .map(it -> queues.get(it).backlog())
            .min()
            .orElseThrow();
    IntPredicate keepsUp =
        it -> isAvailable(it) && queues.get(it).backlog() < shortestBacklog + EXCESS_BACKLOG;
    return keepsUp.test(next) ? next : partitioner.advanceStickyPartition(partitionCount, keepsUp);
  }

  /**
   * Returns whether only encoding the record shows if it fits into a batch. That includes a record
   * somewhat below the limit, because compression enlarges random bytes.
   */
  private boolean mayExceedLimit(OutgoingRecord record) {
    int margin = settings.compression() == Compression.NONE ? 0 : maxBatchBytes / 4;
    return record.bytes > maxBatchBytes - margin;
  }

  private String tooLargeReason(OutgoingRecord record) {
    String compression =
        settings.compression() == Compression.NONE
            ? "the producer does not compress (tidemark.producer.compression)"
            : "it does not fit with %s either".formatted(settings.compression());
    return ("the record needs %s bytes, but the limit is %s, and %s; the limit follows from the topic's max-message-bytes, and from"
            + " tidemark.max-frame-size on this client and the brokers")
        .formatted(record.bytes, maxBatchBytes, compression);
  }

  /**
   * Returns whether records without a key may go to the partition. A failing partition's open batch
   * is not sent, and would otherwise collect all of them until they time out.
   */
  private boolean isAvailable(int partition) {
    PartitionBatchQueue queue = queues.get(partition);
    return queue.hasLeader() && !queue.isFailing();
  }

  private static Failed rejectionOf(
      OutgoingRecord record, int partition, ErrorCode error, String reason) {
    return new Failed(record.completeAlone(), error, partition, false, reason);
  }

  private void sendDueBatches(
      PartitionBatchQueue queue, int partition, long now, List<ProducerEffect> effects) {
    if (queue.needsProducerId() && !queue.hasHadProducerId() && firstProducerId >= 0) {
      queuesNeedingProducerId.remove(queue);
      queue.setProducerId(firstProducerId);
    } else if (queue.needsProducerId()) {
      queuesNeedingProducerId.add(queue);
      maybeRequestProducerId(now, effects);
    }
    queue.sendReadyBatches(partitionId(partition), flushes.isAnyWaiting(), now, effects);
    trackState(queue, partition, now);
  }

  /** Notes whether a partition that may have changed has a request in flight or lingers. */
  private void trackState(PartitionBatchQueue queue, int partition, long now) {
    LeaderActivity.State state = queue.state(now);
    activity.update(partition, queue.leaderId(), state);
    if (state == LeaderActivity.State.LINGERING) {
      lingerDeadline = Math.min(lingerDeadline, queue.lingerDeadline());
    } else if (!activity.isAnyLingering()) {
      lingerDeadline = NEVER;
    }
  }

  /**
   * Ends the linger time of the batches whose leader has no request of this producer in flight. All
   * such batches of a leader leave together, and so share its flush. Call this method after any
   * input, unless further records are already waiting to be passed to {@link #send}.
   *
   * <p>In a transaction, batches keep lingering. Their records become visible only with the commit,
   * which flushes them, so earlier requests would only add load.
   */
  public List<ProducerEffect> sendToIdleLeaders(long now) {
    if (transaction != null || !activity.isAnyLingering()) {
      return List.of();
    }
    List<ProducerEffect> effects = new ArrayList<>();
    BitSet partitions = activity.lingeringForIdleLeaders();
    for (int i = partitions.nextSetBit(0); i >= 0; i = partitions.nextSetBit(i + 1)) {
      queues.get(i).sendReadyBatches(partitionId(i), /* flushing= */ true, now, effects);
      trackState(queues.get(i), i, now);
    }
    return effects;
  }

  private PartitionId partitionId(int partition) {
    if (topicId == null) {
      throw new IllegalStateException("partition queues exist only after the topic ID is known");
    }
    return new PartitionId(topicId, partition);
  }

  private void maybeRequestProducerId(long now, List<ProducerEffect> effects) {
    if (producerIdRequest.isDue(now)) {
      effects.add(
          new RequestProducerId(producerIdRequest.beginAttempt(now + PRODUCER_ID_TIMEOUT_NANOS)));
    }
  }

  /** Handles the controller's response to {@link RequestProducerId}. */
  public List<ProducerEffect> handleProducerIdResponse(
      long requestId, ControllerResponse response, long now) {
    if (!producerIdRequest.awaitsResponse(requestId)) {
      return List.of();
    }
    if (response instanceof ControllerResponse.ProducerIdGiven given
        && given.error() == ErrorCode.NONE) {
      return assignProducerId(given.producerId(), now);
    }
    // The next tick asks again, if a partition still needs an ID.
    producerIdRequest.complete(now);
    if (response instanceof ControllerResponse.Failed failed
        && failed.error() == ErrorCode.CLUSTER_AUTHORIZATION_FAILED) {
      return handleAuthorizationFailure(failed.error(), failed.message());
    }
    return List.of();
  }

  /** Returns the ID with which this topic's partitions begin, or −1 if there is none yet. */
  public long firstProducerId() {
    return firstProducerId;
  }

  /**
   * Lets this topic's partitions begin with the given ID, unless they already have one.
   *
   * @param producerId an ID that was never used for this topic, or −1 for none
   */
  public void offerFirstProducerId(long producerId) {
    if (firstProducerId < 0) {
      firstProducerId = producerId;
    }
  }

  /**
   * Sets a new producer ID for all partitions that need one. Each partition has its own sequence
   * numbers.
   */
  List<ProducerEffect> assignProducerId(long producerId, long now) {
    List<ProducerEffect> effects = new ArrayList<>();
    producerIdRequest.complete(0);
    offerFirstProducerId(producerId);
    List<PartitionBatchQueue> waiting = List.copyOf(queuesNeedingProducerId);
    queuesNeedingProducerId.clear();
    for (PartitionBatchQueue queue : waiting) {
      queue.setProducerId(producerId);
      sendDueBatches(queue, queues.indexOf(queue), now, effects);
    }
    flushes.completeFinished(effects);
    return effects;
  }

  /**
   * Updates the partitions and their leaders from metadata that the client has put in order, and
   * sends the records that were waiting for it.
   *
   * @param newTopicId null when the broker does not know the topic
   */
  public List<ProducerEffect> handleMetadata(
      @Nullable UUID newTopicId, int newMaxBatchBytes, List<PartitionState> partitions, long now) {
    List<ProducerEffect> effects = new ArrayList<>();
    if (newTopicId == null || partitions.isEmpty()) {
      if (topicState == TopicState.AWAITING_CHANGE) {
        topicState = TopicState.NOT_FOUND;
      }
      rejectRecordsOfFirstLookup(effects);
      return effects;
    }
    if (topicId != null && !topicId.equals(newTopicId)) {
      for (PartitionBatchQueue queue : queues) {
        queue.handleTopicRecreated(partitionCount, partitions.size(), effects);
      }
    }
    topicState = TopicState.CURRENT;
    hasOutdatedSettings = false;
    partitionCount = partitions.size();
    topicId = newTopicId;
    maxBatchBytes = newMaxBatchBytes;
    while (queues.size() < partitions.size()) {
      int partition = queues.size();
      queues.add(
          new PartitionBatchQueue(
              partition, settings, pool, () -> nextRequestId++ * REQUEST_ID_STRIDE + partition));
      if (transaction != null) {
        queues.get(partition).beginTransaction(transaction);
      }
    }
    for (int i = 0; i < partitions.size(); i++) {
      queues.get(i).updateLeader(partitions.get(i).leader(), partitions.get(i).leaderEpoch(), now);
    }
    appendDeferred(now, effects);
    sendAllDueBatches(now, effects);
    flushes.completeFinished(effects);
    return effects;
  }

  /** Rejects the records that got buffer memory only because their topic might have existed. */
  private void rejectRecordsOfFirstLookup(List<ProducerEffect> effects) {
    List<AwaitingMetadata> waiting = List.copyOf(awaitingMetadata);
    awaitingMetadata.clear();
    for (AwaitingMetadata next : waiting) {
      if (next instanceof DeferredRecord(OutgoingRecord record, _)
          && record.bufferAccount() == BufferShares.FIRST_LOOKUP_ACCOUNT) {
        String reason = "the topic was not found, and the buffer is full";
        effects.add(rejectionOf(record, record.partition, ErrorCode.OVERLOADED, reason));
      } else {
        awaitingMetadata.add(next);
      }
    }
  }

  /**
   * Queues the waiting records whose partitions are now known. The other records fail only after
   * the request timeout, because this broker's metadata may be out of date.
   */
  private void appendDeferred(long now, List<ProducerEffect> effects) {
    List<AwaitingMetadata> waiting = List.copyOf(awaitingMetadata);
    awaitingMetadata.clear();
    for (AwaitingMetadata next : waiting) {
      if (next instanceof DeferredRecord deferred && deferred.record().partition < partitionCount) {
        effects.addAll(append(deferred.record(), now));
      } else if (next instanceof DeferredFlush flush && awaitingMetadata.isEmpty()) {
        flushes.add(flush.token(), incompleteBatches());
      } else {
        awaitingMetadata.add(next);
      }
    }
    if (!awaitingMetadata.isEmpty()) {
      expireDeferred(now - settings.requestTimeout().toNanos(), effects);
    }
  }

  /** Fails the records that have waited too long for metadata, and says what they waited for. */
  private void expireDeferred(long cutoffNanos, List<ProducerEffect> effects) {
    String reason =
        switch (topicState) {
          case NOT_FOUND ->
              "topic '%s' was not found within the delivery timeout of %s; create it, or check the name"
                  .formatted(topic, settings.deliveryTimeout());
          case AWAITING_CHANGE ->
              ("this client has created, deleted or added partitions to topic '%s', and no broker sent metadata with that change"
                      + " within the delivery timeout of %s; check that the brokers and a majority of the voters are running")
                  .formatted(topic, settings.deliveryTimeout());
          case CURRENT ->
              "topic '%s' only has partitions 0 to %s".formatted(topic, partitionCount - 1);
        };
    ErrorCode error =
        topicState == TopicState.AWAITING_CHANGE
            ? ErrorCode.REQUEST_TIMED_OUT
            : ErrorCode.UNKNOWN_TOPIC_OR_PARTITION;
    failDeferred(cutoffNanos, error, reason, effects);
  }

  /**
   * Returns how often to refresh the topic's metadata, even while idle, so that producers agree on
   * the partition of a key after partitions were added.
   */
  public Duration metadataMaxAge() {
    return Duration.ofMillis(
        Math.max(MIN_METADATA_AGE_MS, METADATA_AGE_PER_PARTITION_MS * partitionCount));
  }

  public List<ProducerEffect> handleProduceResponse(
      long requestId, ProduceResponse response, long now) {
    List<ProducerEffect> effects = new ArrayList<>();
    int partition = (int) (requestId % REQUEST_ID_STRIDE);
    PartitionBatchQueue queue = queues.get(partition);
    if (queue.handleProduceResponse(requestId, response, now, effects)) {
      maybeRequestMetadata(now, effects);
    }
    sendDueBatches(queue, partition, now, effects);
    flushes.completeFinished(effects);
    return effects;
  }

  /**
   * Starts a flush, which ends the batches' linger time. A {@link ProducerEffect.Flushed} with this
   * token follows when all earlier records have a result.
   */
  public List<ProducerEffect> flush(long token, long now) {
    List<ProducerEffect> effects = new ArrayList<>();
    if (awaitingMetadata.isEmpty()) {
      flushes.add(token, incompleteBatches());
    } else {
      awaitingMetadata.add(new DeferredFlush(token));
    }
    sendAllDueBatches(now, effects);
    flushes.completeFinished(effects);
    return effects;
  }

  /**
   * Fails the records whose delivery timeout has expired, refreshes the metadata while records are
   * pending, and sends the batches and retries that are due.
   */
  public List<ProducerEffect> handleTimePassed(long now) {
    List<ProducerEffect> effects = new ArrayList<>();
    lingerDeadline = NEVER;
    boolean hasPendingRecords = !awaitingMetadata.isEmpty();
    for (PartitionBatchQueue queue : queues) {
      queue.handleTimePassed(now, effects);
      hasPendingRecords |= !queue.isIdle();
    }
    if (!awaitingMetadata.isEmpty()) {
      expireDeferred(now - settings.deliveryTimeout().toNanos(), effects);
    }
    if (hasPendingRecords && now >= nextMetadataRequestAt) {
      maybeRequestMetadata(now, effects);
    }
    sendAllDueBatches(now, effects);
    flushes.completeFinished(effects);
    return effects;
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

  private List<OutgoingBatch> incompleteBatches() {
    return queues.stream().flatMap(PartitionBatchQueue::incompleteBatches).toList();
  }

  /**
   * Fails the records that have been waiting for metadata since {@code cutoffNanos} or earlier. A
   * flush that was queued behind them goes on to wait for the existing batches.
   */
  private void failDeferred(
      long cutoffNanos, ErrorCode error, String reason, List<ProducerEffect> effects) {
    for (AwaitingMetadata next = awaitingMetadata.peek();
        next != null;
        next = awaitingMetadata.peek()) {
      if (next instanceof DeferredFlush flush) {
        flushes.add(flush.token(), incompleteBatches());
      } else if (next instanceof DeferredRecord deferred && deferred.submittedAt() <= cutoffNanos) {
        effects.add(
            rejectionOf(
                deferred.record(),
                topicState == TopicState.CURRENT ? deferred.record().partition : -1,
                error,
                reason));
      } else {
        return;
      }
      awaitingMetadata.poll();
    }
  }

  /** Fails the records that are not sent yet, because the client is not authorized. */
  public List<ProducerEffect> handleAuthorizationFailure(ErrorCode error, String reason) {
    List<ProducerEffect> effects = new ArrayList<>();
    failDeferred(Long.MAX_VALUE, error, reason, effects);
    queues.forEach(queue -> queue.failUnsent(Long.MAX_VALUE, error, reason, effects));
    queuesNeedingProducerId.clear();
    flushes.completeFinished(effects);
    return effects;
  }

  /** Fails all unacknowledged records, because the producer has ended. */
  public List<ProducerEffect> failPending(String reason) {
    List<ProducerEffect> effects = new ArrayList<>();
    String notFound =
        "%s before topic '%s' was found; check that it exists".formatted(reason, topic);
    failDeferred(
        Long.MAX_VALUE,
        ErrorCode.CLIENT_CLOSED,
        topicState == TopicState.NOT_FOUND ? notFound : reason,
        effects);
    queues.forEach(queue -> queue.failPending(ErrorCode.CLIENT_CLOSED, reason, effects));
    flushes.completeFinished(effects);
    return effects;
  }

  private void maybeRequestMetadata(long now, List<ProducerEffect> effects) {
    if (now >= nextMetadataRequestAt || nextMetadataRequestAt - now > METADATA_INTERVAL_NANOS) {
      nextMetadataRequestAt = now + METADATA_INTERVAL_NANOS;
      effects.add(new RequestMetadata());
    }
  }

  private void sendAllDueBatches(long now, List<ProducerEffect> effects) {
    for (int i = 0; i < queues.size(); i++) {
      sendDueBatches(queues.get(i), i, now, effects);
    }
  }

  /**
   * Returns when the next batch's linger time ends, or {@code NEVER} if no batch is lingering. Call
   * {@link #handleTimePassed} precisely then, whereas all other timeouts may be handled about 10 ms
   * late.
   */
  public long lingerDeadline() {
    return lingerDeadline;
  }

  /**
   * Returns whether no record is unacknowledged, so that {@link #handleTimePassed} need not be
   * called.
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
