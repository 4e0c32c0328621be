package io.tidemark.client;

import static java.util.Objects.requireNonNull;

import akka.Done;
import io.tidemark.client.internal.consumer.SkippedRecords;
import io.tidemark.client.internal.core.producer.OutgoingRecord;
import io.tidemark.client.internal.producer.SendQueue;
import io.tidemark.internal.dispatch.FailureCauses;
import io.tidemark.internal.protocol.PartitionId;
import io.tidemark.internal.protocol.TransactionalProducer;
import io.tidemark.internal.protocol.group.CommittedOffset;
import io.tidemark.internal.protocol.group.GroupRequest;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;

/**
 * Collects the records and consumer offsets that are committed atomically by {@link
 * Producer#transact}. An instance is thread-safe, and can be used until the transaction's body
 * ends.
 *
 * <pre>{@code
 * CompletionStage<TransactionResult> result = producer.transact(transaction -> {
 *   transaction.send(new ProducerRecord<>("debits", "alice", "10"));
 *   transaction.send(new ProducerRecord<>("credits", "bob", "10"));
 * });
 * }</pre>
 */
public final class Transaction<K, V> {
  /** Consecutive records of one topic. */
  private record BufferedRecords(RecordSender.TopicWriter topic, List<OutgoingRecord> records) {}

  private final RecordSender<K, V> sender;
  private final RecordSender.OpenTransaction recordSink = this::add;
  private final SendCallback resultCallback = this::handleSendResult;
  private final Set<RecordSender.TopicWriter> topics =
      Collections.newSetFromMap(new IdentityHashMap<>());
  private final IdentityHashMap<ConsumerHandle, Map<PartitionId, CommittedOffset>> offsets =
      new IdentityHashMap<>();
  private final Map<SkippedRecords, TransactionOffsetRange> offsetRanges = new HashMap<>();
  private final AtomicReference<Throwable> failure = new AtomicReference<>();
  private final AtomicLong acknowledgedCount = new AtomicLong();
  private final CompletableFuture<Void> bodyEnded = new CompletableFuture<>();

  /**
   * The records that wait for the previous transaction to end. Null once it is this transaction's
   * turn.
   */
  private @Nullable List<BufferedRecords> buffered = new ArrayList<>();

  /**
   * The producer ID and epoch with which the records are written, or null unless the transaction
   * has begun.
   */
  private @Nullable TransactionalProducer producer;

  private long sentCount;
  private boolean open = true;

  Transaction(RecordSender<K, V> sender) {
    this.sender = sender;
  }

  /**
   * Adds a record to the transaction. The stage reports where the record was stored, which does not
   * mean that it is committed. You do not have to wait for the stage, because a failed record
   * aborts the transaction.
   */
  public CompletionStage<RecordMetadata> send(ProducerRecord<K, V> record) {
    PendingSend result = sender.newPendingSend(resultCallback);
    RuntimeException rejection = sender.trySend(record, result, recordSink);
    if (rejection != null) {
      fail(rejection);
      sender.rejectLater((metadata, cause) -> result.completeExceptionally(rejection), rejection);
    }
    return result;
  }

  /** Like {@link #send(ProducerRecord)}, with a callback for very high rates. */
  public void send(ProducerRecord<K, V> record, SendCallback callback) {
    RuntimeException rejection =
        sender.trySend(
            record, withResultTracking(Objects.requireNonNull(callback, "callback")), recordSink);
    if (rejection != null) {
      fail(rejection);
      sender.rejectLater(callback, rejection);
    }
  }

  /**
   * Commits the offset of a consumed record with this transaction. If the transaction is not
   * committed, the record's source fails, so that its restart reads the record again.
   *
   * <p>The transaction is aborted unless the offsets of each partition come in order, without a
   * gap.
   *
   * @throws IllegalStateException when the transaction's body has ended
   */
  public synchronized void sendOffset(PartitionOffset offset) {
    requireOpen();
    offsetRanges
        .computeIfAbsent(offset.skippedRecords, it -> new TransactionOffsetRange(offset))
        .add(offset);
    CommittedOffset next = offset.committable.nextPosition();
    offsets
        .computeIfAbsent(offset.committable.consumer(), it -> new HashMap<>())
        .merge(next.partition(), next, CommittedOffset::laterOf);
  }

  private void requireOpen() {
    if (!open) {
      throw new IllegalStateException(
          "the body of this transaction has ended; use transactAsync to send later");
    }
  }

  /**
   * Adds a record to the transaction as soon as the producer's buffer has room. The stage completes
   * when the record is accepted, and fails if it is rejected.
   */
  CompletionStage<Done> sendWhenBufferHasRoom(ProducerRecord<K, V> record) {
    return sender.sendWhenBufferHasRoom(record, sender.newPendingSend(resultCallback), recordSink);
  }

  /** Wraps an application's callback so that this transaction learns the record's result first. */
  private SendCallback withResultTracking(SendCallback callback) {
    return (metadata, cause) -> {
      handleSendResult(metadata, cause);
      callback.onCompletion(metadata, cause);
    };
  }

  private void handleSendResult(@Nullable RecordMetadata metadata, @Nullable Throwable cause) {
    if (metadata != null) {
      acknowledgedCount.incrementAndGet();
    } else {
      fail(cause);
    }
  }

  /**
   * Marks the transaction to be aborted. Only the first reason is kept, and a null reason has no
   * effect.
   */
  void fail(@Nullable Throwable reason) {
    failure.compareAndSet(null, reason);
  }

  /** Sends a record, or buffers it while the previous transaction is still running. */
  private synchronized void add(RecordSender.TopicWriter topic, OutgoingRecord record) {
    requireOpen();
    if (buffered != null) {
      if (buffered.isEmpty() || buffered.get(buffered.size() - 1).topic() != topic) {
        buffered.add(new BufferedRecords(topic, new ArrayList<>()));
      }
      buffered.get(buffered.size() - 1).records().add(record);
    } else {
      sendToTopic(topic, record);
    }
  }

  /**
   * Queues a record for its topic's actor, or fails the record if the transaction has already
   * failed.
   */
  private void sendToTopic(RecordSender.TopicWriter topic, OutgoingRecord record) {
    Throwable cause = failure.get();
    if (cause != null) {
      topic.results().fail(record, cause);
      return;
    }
    if (topics.add(topic)) {
      topic.add(
          new SendQueue.BeginTransaction(
              requireNonNull(producer, "a transaction that could not begin has a failure")));
    }
    sentCount++;
    topic.add(record);
  }

  /**
   * Marks the end of the transaction's body.
   *
   * @param thrown the body's exception, or null if the body succeeded
   */
  void endBody(@Nullable Throwable thrown) {
    fail(thrown);
    synchronized (this) {
      open = false;
    }
    bodyEnded.complete(null);
  }

  /**
   * Sends the buffered records, and lets later records be sent directly. The stage completes when
   * the body has ended and every record has a result.
   *
   * @param begunProducer the producer ID and epoch, or null if the transaction could not begin
   */
  CompletionStage<Void> write(@Nullable TransactionalProducer begunProducer) {
    synchronized (this) {
      List<BufferedRecords> waiting =
          requireNonNull(buffered, "a transaction is written only once");
      producer = begunProducer;
      buffered = null;
      waiting.forEach(each -> each.records().forEach(record -> sendToTopic(each.topic(), record)));
    }
    return bodyEnded
        .thenCompose(
            done ->
                CompletableFuture.allOf(
                    topics.stream()
                        .map(RecordSender.TopicWriter::flush)
                        .toArray(CompletableFuture[]::new)))
        .thenCompose(flushed -> prepareOffsetCommits());
  }

  private CompletionStage<Void> prepareOffsetCommits() {
    return CompletableFuture.allOf(
            offsetRanges.values().stream()
                .map(it -> it.prepareCommit().toCompletableFuture())
                .toArray(CompletableFuture<?>[]::new))
        .exceptionally(
            thrown -> {
              fail(FailureCauses.unwrap(thrown));
              return null;
            });
  }

  /**
   * Returns why the transaction must be aborted, or null if it may be committed. Call this method
   * after the records have been written.
   */
  @Nullable Throwable findAbortReason() {
    if (acknowledgedCount.get() < sentCount) {
      fail(new IllegalStateException("the producer has stopped"));
    }
    if (offsets.keySet().stream().anyMatch(it -> it.membership().hasFailedTransaction().get())) {
      fail(
          new IllegalStateException(
              "an earlier transaction with offsets of the same source was not committed"));
    }
    offsetRanges.values().forEach(it -> fail(it.findOrderViolation()));
    return failure.get();
  }

  boolean hasRecords() {
    return sentCount > 0;
  }

  /**
   * Returns one offset commit request for each consumer whose offsets are part of this transaction.
   */
  List<GroupRequest.CommitOffsets> offsetCommits() {
    return offsets.entrySet().stream()
        .map(
            it ->
                it.getKey()
                    .membership()
                    .identity()
                    .withOffsets(List.copyOf(it.getValue().values())))
        .toList();
  }

  /** Reports the outcome to the consumers whose offsets are part of this transaction. */
  TransactionResult reportResult(TransactionResult result) {
    if (result instanceof TransactionResult.Committed) {
      offsetRanges.values().forEach(TransactionOffsetRange::markCommitted);
    }
    offsets.forEach(
        (consumer, consumedOffsets) ->
            consumer.reportTransactionResult(List.copyOf(consumedOffsets.values()), result));
    return result;
  }
}
