package io.tidemark.client;

import akka.Done;
import akka.actor.typed.ActorRef;
import io.tidemark.client.internal.KeyValueSerialization;
import io.tidemark.client.internal.core.producer.BufferShares;
import io.tidemark.client.internal.core.producer.OutgoingRecord;
import io.tidemark.client.internal.core.producer.SendQueueItem;
import io.tidemark.client.internal.producer.ProducerMemoryLimiter;
import io.tidemark.client.internal.producer.SendQueue;
import io.tidemark.client.internal.producer.TopicDestinations;
import io.tidemark.common.ErrorCode;
import io.tidemark.common.Header;
import io.tidemark.internal.dispatch.ElasticThreadPool;
import io.tidemark.internal.dispatch.Uninterruptibly;
import io.tidemark.internal.extension.RecordClock;
import io.tidemark.internal.protocol.TopicName;
import io.tidemark.internal.record.RecordReader;
import io.tidemark.serialization.RecordPart;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.LongAdder;
import org.jspecify.annotations.Nullable;

/**
 * Performs the first part of a producer's {@code send}: it serializes the record, reserves space in
 * the producer's buffer, and queues the record for the actor that writes to the record's topic.
 * This class is thread-safe.
 */
final class RecordSender<K, V> {
  private static final Executor REJECTION_DELAY_EXECUTOR =
      CompletableFuture.delayedExecutor(1, TimeUnit.MILLISECONDS, Runnable::run);

  /** The queue, result dispatcher and actor with which the producer writes to one topic. */
  record TopicWriter(
      SendQueue sendQueue, SendResultDispatcher results, ActorRef<ProducerActor.Command> actor) {
    void add(SendQueueItem item) {
      if (sendQueue.add(item)) {
        Uninterruptibly.tell(actor, new ProducerActor.DrainSendQueue());
      }
    }

    CompletableFuture<Void> flush() {
      CompletableFuture<Void> done = new CompletableFuture<>();
      add(new SendQueue.Flush(done));
      return done;
    }
  }

  /** Accepts the records of a transaction, and buffers them until the transaction has begun. */
  @FunctionalInterface
  interface OpenTransaction {
    void add(TopicWriter topic, OutgoingRecord record);
  }

  private final ProducerSettings<K, V> settings;
  private final TidemarkClient client;
  private final ProducerMemoryLimiter memory;
  private final RecordClock clock;
  private final AtomicLong firstProducerId = new AtomicLong(-1);
  private final LongAdder errorCount;
  private final Runnable removeBufferFromMetrics;

  /**
   * The queue through which the producer's stages are completed. Sharing it lets a flush complete
   * after the stages of its records.
   */
  final ElasticThreadPool.TaskQueue completionQueue;

  private final Map<String, TopicWriter> topics = new ConcurrentHashMap<>();

  RecordSender(ProducerSettings<K, V> settings) {
    this.settings = settings;
    this.client = settings.client();
    this.clock = RecordClock.get(client.system());
    this.completionQueue = client.pool().newLane();
    this.memory =
        new ProducerMemoryLimiter(
            settings.validated().bufferMemory(),
            // A transaction waits for all of its destinations, and may need the whole buffer.
            /* hasShares= */ settings.validated().transactionalId().isEmpty());
    this.errorCount = client.metrics().producerErrors();
    this.removeBufferFromMetrics =
        client.metrics().producerBuffers().add(memory::usedBytes, memory.limit());
  }

  /**
   * Reports a record's rejection to its callback after a delay of 1 ms. A caller that repeats a
   * rejected record immediately would otherwise keep all threads busy, and the actor that frees the
   * memory could not run.
   */
  void rejectLater(SendCallback callback, RuntimeException rejection) {
    REJECTION_DELAY_EXECUTOR.execute(
        () ->
            completionQueue.execute(
                () -> SendResultDispatcher.invokeCallback(callback, null, rejection)));
  }

  /**
   * Creates the future for a record that the current thread is sending.
   *
   * @param transactionCallback reports the result to the record's transaction; null outside of
   *     transactions
   */
  PendingSend newPendingSend(@Nullable SendCallback transactionCallback) {
    return new PendingSend(client.pool().currentTaskId(), memory, transactionCallback);
  }

  /**
   * Serializes and queues a record if the buffer has room for it now.
   *
   * @param callback a {@link SendCallback} or a {@link PendingSend}, which is notified only if the
   *     record is accepted
   * @return the reason for rejecting the record, or null if it was accepted
   */
  @Nullable RuntimeException trySend(
      ProducerRecord<K, V> record, Object callback, @Nullable OpenTransaction transaction) {
    try {
      OutgoingRecord outgoing = serialize(record, callback);
      TopicWriter writer = writerFor(record, transaction);
      int account =
          memory.tryReserveCommon(outgoing.bytes)
              ? BufferShares.COMMON_ACCOUNT
              : memory.tryReserve(
                  outgoing.bytes,
                  writer.results().destinations().destinationOf(outgoing, /* canWait= */ false));
      return enqueue(record, outgoing, account, writer, transaction);
    } catch (RuntimeException e) {
      return countRejection(e);
    }
  }

  /**
   * Serializes a record, and queues it as soon as the buffer has room. The future then completes,
   * or fails if the record is rejected.
   *
   * @param callback a {@link PendingSend} or an {@link AcknowledgementListener}, which is notified
   *     only if the record is accepted
   */
  CompletableFuture<Done> sendWhenBufferHasRoom(
      ProducerRecord<K, V> record, Object callback, @Nullable OpenTransaction transaction) {
    OutgoingRecord outgoing;
    TopicWriter writer;
    try {
      outgoing = serialize(record, callback);
      writer = writerFor(record, transaction);
    } catch (RuntimeException e) {
      return CompletableFuture.failedFuture(countRejection(e));
    }
    if (outgoing.bytes > memory.limit()) {
      return CompletableFuture.failedFuture(
          countRejection(reservationFailure(record, outgoing.bytes)));
    }
    CompletableFuture<Done> queued = new CompletableFuture<>();
    if (memory.tryReserveCommon(outgoing.bytes)) {
      complete(queued, enqueue(record, outgoing, BufferShares.COMMON_ACCOUNT, writer, transaction));
    } else {
      TopicDestinations destinations = writer.results().destinations();
      memory
          .reserve(outgoing.bytes, () -> destinations.destinationOf(outgoing, /* canWait= */ true))
          .thenAccept(
              account -> complete(queued, enqueue(record, outgoing, account, writer, transaction)));
    }
    return queued;
  }

  private RuntimeException countRejection(RuntimeException rejection) {
    errorCount.increment();
    return rejection;
  }

  private static void complete(
      CompletableFuture<Done> queued, @Nullable RuntimeException rejection) {
    if (rejection == null) {
      queued.complete(Done.getInstance());
    } else {
      queued.completeExceptionally(rejection);
    }
  }

  private OutgoingRecord serialize(ProducerRecord<K, V> record, Object callback) {
    ProducerRecord.requirePresent(record);
    String topic = record.topic();
    int partition = record.partition();
    if (record.headers().size() > RecordReader.MAX_HEADERS) {
      // Reject the record here, which saves the requests that would find it in its batch.
      throw new ProducerException(
          ErrorCode.MESSAGE_TOO_LARGE,
          topic,
          partition,
          false,
          "the record has %s headers; allowed: %s"
              .formatted(record.headers().size(), RecordReader.MAX_HEADERS));
    }
    return new OutgoingRecord(
        partition,
        record.timestamp() == ProducerRecord.SEND_TIME ? clock.nowMs() : record.timestamp(),
        KeyValueSerialization.serialize(
            RecordPart.KEY, settings.keySerializer(), topic, partition, record.key()),
        KeyValueSerialization.serialize(
            RecordPart.VALUE, settings.valueSerializer(), topic, partition, record.value()),
        record.headers().isEmpty()
            ? List.of()
            : record.headers().stream().map(RecordSender::copyOf).toList(),
        callback);
  }

  /**
   * Copies a header's value, because the topic's actor reads it later, when the caller may already
   * have reused the buffer.
   */
  private static Header copyOf(Header header) {
    ByteBuffer value = header.value();
    if (value == null) {
      return header;
    }
    return new Header(
        header.key(), ByteBuffer.allocate(value.remaining()).put(value.duplicate()).flip());
  }

  /**
   * Passes the record to its transaction or its topic's actor. Returns null on success, and
   * otherwise releases the record's memory and returns the reason.
   *
   * @param account the account that is charged for the record, or {@link BufferShares#NO_ROOM}
   */
  private @Nullable RuntimeException enqueue(
      ProducerRecord<K, V> record,
      OutgoingRecord outgoing,
      int account,
      TopicWriter writer,
      @Nullable OpenTransaction transaction) {
    if (account == BufferShares.NO_ROOM) {
      return countRejection(reservationFailure(record, outgoing.bytes));
    }
    outgoing.setBufferAccount(account);
    try {
      if (transaction != null) {
        transaction.add(writer, outgoing);
      } else {
        writer.add(outgoing);
      }
      return null;
    } catch (RuntimeException e) {
      memory.credit(outgoing.completeAlone().charges());
      memory.release(outgoing.bytes);
      return countRejection(asProducerException(record, e));
    }
  }

  /**
   * Returns the writer for the record's topic, and starts it if necessary.
   *
   * @throws ProducerException if this producer cannot send the record
   */
  private TopicWriter writerFor(
      ProducerRecord<K, V> record, @Nullable OpenTransaction transaction) {
    if (transaction == null && !settings.validated().transactionalId().isEmpty()) {
      throw invalidRequestException(
          record, "a producer with a transactional id writes only within transact");
    }
    TopicWriter writer = topics.get(record.topic());
    if (writer != null) {
      return writer;
    }
    synchronized (topics) {
      if (memory.isClosed()) {
        // Nobody would stop an actor that starts after the producer was closed.
        throw closedException(record);
      }
      try {
        return topics.computeIfAbsent(record.topic(), this::startTopicActor);
      } catch (RuntimeException e) {
        throw asProducerException(record, e);
      }
    }
  }

  /** Validates a topic's name, and starts the actor that writes to the topic. */
  private TopicWriter startTopicActor(String name) {
    String problem = validationErrorOf(name);
    if (problem != null) {
      throw new ProducerException(
          ErrorCode.INVALID_TOPIC_EXCEPTION,
          name,
          ProducerRecord.ANY_PARTITION,
          /* mayBeWritten= */ false,
          problem);
    }
    SendQueue sendQueue = new SendQueue();
    SendResultDispatcher results =
        new SendResultDispatcher(
            client.pool(), completionQueue, memory, new TopicDestinations(name), errorCount);
    return new TopicWriter(
        sendQueue,
        results,
        client.startProducer(
            name, sendQueue, results, settings.validated().core(), memory, firstProducerId));
  }

  /** Returns why a producer cannot write to a topic of this name, or null if the name is valid. */
  private static @Nullable String validationErrorOf(String topic) {
    return TopicName.isInternal(topic)
        ? "only brokers can write to the internal topic '" + topic + "'"
        : TopicName.validationErrorOf(topic);
  }

  /**
   * Returns the exception for a record that got no buffer memory, because the record is too large,
   * the producer is closed or the buffer is full.
   */
  private ProducerException reservationFailure(ProducerRecord<?, ?> record, long size) {
    if (size > memory.limit()) {
      return settings.recordTooLargeException(record, size);
    }
    if (memory.isClosed()) {
      return closedException(record);
    }
    return new BufferExhaustedException(record.topic(), record.partition(), memory.limit());
  }

  private static ProducerException closedException(ProducerRecord<?, ?> record) {
    return new ProducerException(
        ErrorCode.CLIENT_CLOSED,
        record.topic(),
        record.partition(),
        /* mayBeWritten= */ false,
        "the producer is closed");
  }

  private static ProducerException asProducerException(
      ProducerRecord<?, ?> record, RuntimeException failure) {
    return failure instanceof ProducerException known
        ? known
        : invalidRequestException(record, failure.toString());
  }

  private static ProducerException invalidRequestException(
      ProducerRecord<?, ?> record, String reason) {
    return new ProducerException(
        ErrorCode.INVALID_REQUEST, record.topic(), record.partition(), false, reason);
  }

  CompletionStage<Done> flush() {
    synchronized (topics) {
      CompletionStage<Void> flushed;
      if (memory.isClosed()) {
        // Closing has already flushed the topics, so only wait until the buffer is empty.
        flushed = memory.close();
      } else {
        flushed =
            CompletableFuture.allOf(
                topics.values().stream().map(TopicWriter::flush).toArray(CompletableFuture[]::new));
      }
      return completionQueue.deliver(flushed.thenApply(nothing -> Done.getInstance()));
    }
  }

  /**
   * Rejects further records, waits for the results of the buffered records, and then stops the
   * topics' actors.
   */
  CompletionStage<Done> close() {
    CompletionStage<Void> drained = memory.close();
    topics.values().forEach(TopicWriter::flush);
    return drained.thenApplyAsync(nothing -> stopTopicActors(), completionQueue);
  }

  private Done stopTopicActors() {
    synchronized (topics) {
      topics
          .values()
          .forEach(topic -> Uninterruptibly.tell(topic.actor(), new ProducerActor.Close()));
      topics.clear();
    }
    removeBufferFromMetrics.run();
    return Done.getInstance();
  }
}
