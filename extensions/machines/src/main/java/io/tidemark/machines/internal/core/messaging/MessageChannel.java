package io.tidemark.machines.internal.core.messaging;

import static java.util.Objects.requireNonNull;
import static java.util.concurrent.TimeUnit.MILLISECONDS;
import static java.util.concurrent.TimeUnit.SECONDS;

import io.tidemark.common.ErrorCode;
import io.tidemark.internal.memory.MemoryAccount;
import io.tidemark.internal.protocol.LengthPrefixedList;
import io.tidemark.internal.protocol.PartitionId;
import io.tidemark.internal.protocol.replica.FetchRequest;
import io.tidemark.internal.protocol.replica.FetchResponse;
import io.tidemark.internal.protocol.replica.SessionResponse;
import io.tidemark.internal.protocol.replica.SessionResponse.Delivered;
import io.tidemark.internal.record.CorruptRecordException;
import io.tidemark.internal.record.Record;
import io.tidemark.internal.record.RecordBatch;
import io.tidemark.internal.record.RecordBatches;
import io.tidemark.internal.record.RecordReader;
import io.tidemark.internal.standby.ReplicatedStateContext;
import io.tidemark.machines.internal.core.messaging.PendingMessages.Entry;
import io.tidemark.machines.internal.core.model.MessageEnvelope;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.Set;
import java.util.UUID;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Delivers state machine messages from the partition that this node leads to one receiving
 * partition. It sends one batch at a time, and retries until the receiver acknowledges it (E2).
 * Messages are cached while memory allows, and are otherwise read back from the log.
 *
 * <p>Invariant: every batch begins with the oldest unacknowledged message. Even a delayed or
 * repeated batch therefore cannot overtake an earlier message (E3).
 */
public final class MessageChannel {
  private static final int BATCH_BYTES = 128 << 10;

  /** The cache limit for all channels of a partition together. */
  private static final int MAX_CACHED_BYTES = 16 << 20;

  /** The heap overhead of a cached message. */
  private static final int MESSAGE_OVERHEAD_BYTES = 150;

  private static final long MAX_BACKOFF_NANOS = MILLISECONDS.toNanos(500);

  /**
   * The retry backoff is the time for which deliveries have been failing, divided by this value.
   */
  private static final int BACKOFF_DIVISOR = 16;

  private static final long STALLED_NANOS = SECONDS.toNanos(5);

  /** What the channels of one sending partition share. */
  public record SenderContext(
      String type,
      ReplicatedStateContext context,
      PendingMessages pending,
      MemoryAccount memory,
      AcceptedMessageIds acceptedIds) {}

  private final SenderContext sender;
  private final ReplicatedStateContext context;
  private final @Nullable PartitionId receiverPartition;
  private final Queue<Entry> queue;
  private final Runnable onAcknowledged;
  private Map<Long, ByteBuffer> cached = new HashMap<>();
  private long cachedBytes;

  /** Whether a read or a delivery is under way. */
  private boolean hasRequestInFlight;

  private boolean isClosed;

  /** Why the last delivery failed, or null if it did not fail. */
  private @Nullable String failure;

  private long failingSinceNanos;
  private long retryAtNanos;

  /**
   * Creates the channel that delivers the messages in the queue.
   *
   * @param receiverPartition the receiving partition, or null while the receiving type has no topic
   */
  MessageChannel(
      SenderContext sender,
      @Nullable PartitionId receiverPartition,
      Queue<Entry> queue,
      Runnable onAcknowledged) {
    this.sender = sender;
    this.context = sender.context();
    this.receiverPartition = receiverPartition;
    this.queue = queue;
    this.onAcknowledged = onAcknowledged;
  }

  /**
   * Caches a newly committed message so that it need not be read back from the log, unless memory
   * is short or deliveries are failing.
   */
  void maybeCache(Record message) {
    if (failure == null && hasCacheCapacity()) {
      addToCache(message.offset(), message.requireValue());
    }
  }

  private boolean hasCacheCapacity() {
    return sender.memory().bytes() < MAX_CACHED_BYTES && !sender.memory().isScarce();
  }

  private void addToCache(long offset, ByteBuffer value) {
    cached.put(offset, value);
    adjustCachedBytes((long) MESSAGE_OVERHEAD_BYTES + value.remaining());
  }

  private void adjustCachedBytes(long bytes) {
    cachedBytes += bytes;
    sender.memory().add(bytes);
  }

  /**
   * Sends the next batch, unless the queue is empty, a request is in flight or the retry backoff
   * has not elapsed.
   */
  void maybeSend() {
    if (hasRequestInFlight
        || queue.isEmpty()
        || (failure != null && context.nowNanos() < retryAtNanos)) {
      return;
    }
    if (receiverPartition == null) {
      backOff(
          "no node has started this type; call Machines.init with it. If it is gone for good, use 'tidemark machine %s --discard-messages-to TYPE'"
              .formatted(sender.type()));
    } else {
      hasRequestInFlight = true;
      send(nextBatch());
    }
  }

  /**
   * Returns as many of the oldest unacknowledged messages as fit into one delivery. After a failure
   * it returns only one, which is enough to find out whether the receiver is back.
   */
  private List<Entry> nextBatch() {
    int maxBatchBytes = sender.memory().hasRoom(BATCH_BYTES) ? BATCH_BYTES : BATCH_BYTES / 16;
    int remainingBytes = failure == null ? Math.min(maxBatchBytes, context.maxBytes() / 2) : 0;
    List<Entry> batch = new ArrayList<>();
    for (Entry entry : queue) {
      remainingBytes -= Integer.BYTES + entry.bytes();
      if (remainingBytes < 0 && !batch.isEmpty()) {
        break;
      }
      batch.add(entry);
    }
    return batch;
  }

  /**
   * Sends a batch to the receiving partition's leader, after reading any uncached messages from the
   * log.
   */
  private void send(List<Entry> batch) {
    List<ByteBuffer> values = new ArrayList<>(batch.size());
    for (Entry entry : batch) {
      ByteBuffer value = cached.get(entry.offset());
      if (value == null) {
        context.sendToLocalReplica(
            FetchRequest.forConsumer(context.partition(), -1, entry.offset(), 0, BATCH_BYTES),
            unlessClosed(it -> handleFetchResponse(batch, entry.offset(), it)));
        return;
      }
      values.add(value);
    }
    PartitionId receiver = requireReceiver();
    UUID clusterId = Delivery.clusterIdOf(context.image());
    context.deliver(
        receiver,
        new Delivery(
                clusterId,
                context.partition(),
                sender.type(),
                values,
                sender.acceptedIds().lastAcceptedFrom(receiver))
            .encode(),
        unlessClosed(it -> handleDeliveryResponse(batch, it)));
  }

  /** Wraps a callback so that responses are ignored once the channel is closed. */
  private <T> Consumer<T> unlessClosed(Consumer<T> callback) {
    return it -> {
      if (!isClosed) {
        callback.accept(it);
      }
    };
  }

  /**
   * Caches the messages that were read from the log and continues to send the batch, or backs off
   * if the message at the offset was unreadable.
   */
  private void handleFetchResponse(List<Entry> batch, long offset, FetchResponse response) {
    if (!batch.get(0).equals(queue.peek())) {
      // A delivery in the opposite direction has acknowledged a part of the batch meanwhile.
      hasRequestInFlight = false;
      maybeSend();
      return;
    }
    String error = response.error() == ErrorCode.NONE ? "it is damaged" : response.error().name();
    try {
      if (response.error() == ErrorCode.NONE) {
        cacheFetched(batch, response.records());
      }
    } catch (CorruptRecordException e) {
      error = e.getMessage();
    }
    if (cached.containsKey(offset)) {
      send(batch);
    } else {
      backOff("the sender cannot read its log at offset %s: %s".formatted(offset, error));
    }
  }

  /**
   * Caches those of the fetched records that the batch needs, stopping at the first wrong checksum.
   */
  private void cacheFetched(List<Entry> batch, ByteBuffer records) {
    Set<Long> missingOffsets = new HashSet<>();
    batch.stream()
        .map(Entry::offset)
        .filter(it -> !cached.containsKey(it))
        .forEach(missingOffsets::add);
    for (RecordBatch stored : RecordBatches.parse(records.duplicate())) {
      if (!stored.checksumMatches()) {
        return;
      }
      for (RecordReader reader = stored.reader(); reader.next(); ) {
        if (missingOffsets.remove(reader.offset())) {
          addToCache(reader.offset(), LengthPrefixedList.copyOf(reader.record().requireValue()));
        }
      }
    }
  }

  /**
   * Removes the messages that the receiver has accepted and sends the next batch, or backs off if
   * it has accepted none.
   */
  private void handleDeliveryResponse(List<Entry> batch, SessionResponse response) {
    if (!(response instanceof Delivered delivered) || delivered.accepted() <= 0) {
      String reason = response.error() == ErrorCode.NONE ? "it is busy" : response.message();
      backOff(
          "its partition %s accepts nothing: %s".formatted(requireReceiver().partition(), reason));
      return;
    }
    long lastAcceptedOffset = batch.get(Math.min(delivered.accepted(), batch.size()) - 1).offset();
    while (!queue.isEmpty() && queue.peek().offset() <= lastAcceptedOffset) {
      removeOldest();
    }
    hasRequestInFlight = false;
    failure = null;
    maybeSend();
  }

  /**
   * Removes the messages up to the last one that the receiver has accepted. Returns false if some
   * of them must first be read from the log, which the next delivery does.
   */
  boolean removeThrough(AcceptedMessageIds.LastAcceptedId lastAccepted) {
    while (!queue.isEmpty() && queue.peek().offset() <= lastAccepted.offset()) {
      ByteBuffer value = cached.get(queue.peek().offset());
      if (value == null) {
        return false;
      }
      if (MessageEnvelope.read(value).leaderEpoch() > lastAccepted.epoch()) {
        // This log has lost records, and a new message has reused the offset.
        break;
      }
      removeOldest();
    }
    return true;
  }

  /**
   * Removes the oldest message, which the receiver has acknowledged, from the queue and the cache.
   */
  private void removeOldest() {
    long offset = queue.element().offset();
    ByteBuffer value =
        requireNonNull(cached.remove(offset), "a message stays cached while it is being delivered");
    adjustCachedBytes(-((long) MESSAGE_OVERHEAD_BYTES + value.remaining()));
    sender.pending().removeBelow(queue, offset + 1);
    failure = null;
    onAcknowledged.run();
  }

  /**
   * Records why a delivery has failed and schedules the retry, with a backoff that grows the longer
   * deliveries keep failing.
   */
  private void backOff(String reason) {
    if (failure == null) {
      failingSinceNanos = context.nowNanos();
    }
    failure = reason;
    retryAtNanos =
        context.nowNanos()
            + 1
            + Math.min(
                MAX_BACKOFF_NANOS, (context.nowNanos() - failingSinceNanos) / BACKOFF_DIVISOR);
    hasRequestInFlight = false;
    if (cached.size() > 1 && stallReason() != null) {
      // Free the cache of a stalled channel for the channels that can still deliver.
      clearCache();
    }
  }

  private void clearCache() {
    cached = new HashMap<>();
    adjustCachedBytes(-cachedBytes);
  }

  /**
   * Returns the reason if deliveries have failed for longer than a failover takes, or else null.
   */
  @Nullable String stallReason() {
    return !queue.isEmpty() && context.nowNanos() - failingSinceNanos >= STALLED_NANOS
        ? failure
        : null;
  }

  /**
   * Returns whether the channel has messages for an existing receiver, and so needs frequent ticks
   * to retry them.
   */
  boolean hasWorkDueSoon() {
    return receiverPartition != null && !queue.isEmpty();
  }

  void close() {
    isClosed = true;
    clearCache();
  }

  private PartitionId requireReceiver() {
    if (receiverPartition == null) {
      throw new IllegalStateException("nothing is sent until the receiving type has a topic");
    }
    return receiverPartition;
  }
}
