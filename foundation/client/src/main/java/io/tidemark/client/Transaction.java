package io.tidemark.client;

import static java.util.Objects.requireNonNull;

import io.tidemark.client.internal.core.producer.OutgoingRecord;
import io.tidemark.client.internal.producer.SendQueue;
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
  private record BufferedRecords(RecordSender.Topic topic, List<OutgoingRecord> records) {}

  private final RecordSender<K, V> sender;
  private final RecordSender.OpenTransaction adding = this::add;
  private final SendCallback counter = this::count;
  private final Set<RecordSender.Topic> topics = Collections.newSetFromMap(new IdentityHashMap<>());
  private final IdentityHashMap<ConsumerHandle, Map<PartitionId, CommittedOffset>> offsets =
      new IdentityHashMap<>();
  private final Map<PartitionOffset.OffsetCounters, TransactionOffsetRange> runs = new HashMap<>();
  private final AtomicReference<Throwable> failure = new AtomicReference<>();
  private final AtomicLong acknowledged = new AtomicLong();
  private final CompletableFuture<Void> closed = new CompletableFuture<>();

  /**
   * The records that wait for the previous transaction to end. Null once it is this transaction's
   * turn.
   */
  private @Nullable List<BufferedRecords> held = new ArrayList<>();

  /**
   * The producer ID and epoch with which the records are written, or null unless the transaction
   * has begun.
   */
  private @Nullable TransactionalProducer identity;

  private long sent;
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
    PendingSend result = sender.newStage(counter);
    RuntimeException refusal = sender.offer(record, result, adding);
    if (refusal != null) {
      fail(refusal);
      sender.refuse((written, failed) -> result.completeExceptionally(refusal), refusal);
    }
    return result;
  }

  /** Like {@link #send(ProducerRecord)}, with a callback for very high rates. */
  public void send(ProducerRecord<K, V> record, SendCallback callback) {
    RuntimeException refusal =
        sender.offer(record, counting(Objects.requireNonNull(callback, "callback")), adding);
    if (refusal != null) {
      fail(refusal);
      sender.refuse(callback, refusal);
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
    runs.computeIfAbsent(offset.counts, it -> new TransactionOffsetRange(offset)).add(offset);
    CommittedOffset next = offset.read.next();
    offsets
        .computeIfAbsent(offset.read.consumer(), it -> new HashMap<>())
        .merge(next.partition(), next, CommittedOffset::further);
  }

  private void requireOpen() {
    if (!open) {
      throw new IllegalStateException(
          "the body of this transaction has ended; use transactAsync to send later");
    }
  }

  /** Adds a record to the transaction as soon as the producer's buffer has room. The stage completes when the record is accepted, and fails if it is rejected. */
  CompletionStage<PendingSend> sendWithRoom(ProducerRecord<K, V> record) {
    return sender.sendWithRoom(record, counter, adding);
  }

  /** Wraps an application's callback so that this transaction learns the record's result first. */
  private SendCallback counting(SendCallback callback) {
    return (written, failed) -> {
      count(written, failed);
      callback.onCompletion(written, failed);
    };
  }

  private void count(@Nullable RecordMetadata written, @Nullable Throwable failed) {
    if (written != null) {
      acknowledged.incrementAndGet();
    } else {
      fail(failed);
    }
  }

  /** Marks the transaction to be aborted. Only the first reason is kept, and a null reason has no effect. */
  void fail(@Nullable Throwable reason) {
    failure.compareAndSet(null, reason);
  }

  /** Sends a record, or buffers it while the previous transaction is still running. */
  private synchronized void add(RecordSender.Topic topic, OutgoingRecord record) {
    requireOpen();
    if (held != null) {
      if (held.isEmpty() || held.get(held.size() - 1).topic() != topic) {
        held.add(new BufferedRecords(topic, new ArrayList<>()));
      }
      held.get(held.size() - 1).records().add(record);
    } else {
      pass(topic, record);
    }
  }

  /** Queues a record for its topic's actor, or fails the record if the transaction has already failed. */
  private void pass(RecordSender.Topic topic, OutgoingRecord record) {
    Throwable failed = failure.get();
    if (failed != null) {
      topic.results().fail(record, failed);
      return;
    }
    if (topics.add(topic)) {
      topic.add(new SendQueue.Begin(requireNonNull(identity, "a transaction that could not begin has a failure")));
    }
    sent++;
    topic.add(record);
  }

  /**
   * Marks the end of the transaction's body.
   *
   * @param thrown the body's exception, or null if the body succeeded
   */
  void close(@Nullable Throwable thrown) {
    fail(thrown);
    synchronized (this) {
      open = false;
    }
    closed.complete(null);
  }

  /**
   * Sends the buffered records, and lets later records be sent directly. The stage completes when the body has ended and every record has a result.
   *
   * @param begun the producer ID and epoch, or null if the transaction could not begin
   */
  CompletionStage<Void> write(@Nullable TransactionalProducer begun) {
    synchronized (this) {
      List<BufferedRecords> waiting = requireNonNull(held, "a transaction is written only once");
      identity = begun;
      held = null;
      waiting.forEach(each -> each.records().forEach(record -> pass(each.topic(), record)));
    }
    return closed.thenCompose(
        done ->
            CompletableFuture.allOf(
                topics.stream().map(RecordSender.Topic::flush).toArray(CompletableFuture[]::new)));
  }

  /**
   * Returns why the transaction must be aborted, or null if it may be committed. Call this method
   * after the records have been written.
   */
  @Nullable Throwable failure() {
    if (acknowledged.get() < sent) {
      fail(new IllegalStateException("the producer has stopped"));
    }
    if (offsets.keySet().stream().anyMatch(it -> it.membership().abandoned().get())) {
      fail(
          new IllegalStateException(
              "an earlier transaction with offsets of the same source was not committed"));
    }
    runs.values().forEach(it -> fail(it.failure()));
    return failure.get();
  }

  boolean hasRecords() {
    return sent > 0;
  }

  /** Returns one offset commit request for each consumer whose offsets are part of this transaction. */
  List<GroupRequest.CommitOffsets> commits() {
    return offsets.entrySet().stream()
        .map(it -> it.getKey().membership().identity().with(List.copyOf(it.getValue().values())))
        .toList();
  }

  /** Reports the outcome to the consumers whose offsets are part of this transaction. */
  TransactionResult ended(TransactionResult result) {
    if (result instanceof TransactionResult.Committed) {
      runs.values().forEach(TransactionOffsetRange::committed);
    }
    offsets.forEach(
        (consumer, read) -> consumer.transactionEnded(List.copyOf(read.values()), result));
    return result;
  }
}
