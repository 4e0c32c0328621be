package io.tidemark.client;

import akka.Done;
import akka.NotUsed;
import akka.actor.typed.ActorRef;
import akka.stream.javadsl.Flow;
import akka.stream.javadsl.Keep;
import akka.stream.javadsl.Sink;
import io.tidemark.client.ProducerMessage.Result;
import io.tidemark.client.core.OutgoingRecord;
import io.tidemark.client.core.QueueItem;
import io.tidemark.client.internal.BufferMemory;
import io.tidemark.client.internal.RequestRetrier;
import io.tidemark.client.internal.SendQueue;
import io.tidemark.common.ErrorCode;
import io.tidemark.protocol.TopicName;
import io.tidemark.serialization.RecordPart;
import io.tidemark.serialization.SerializationException;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;

/**
 * Writes records to topics. Thread-safe. With acks=all, each record is written exactly once,
 * despite retries and changes of leader. Records that one thread sends to a partition are written
 * in that order.
 *
 * <p>Each record uses memory until it is acknowledged or has failed, at most {@code buffer-memory}
 * in total. A record that is not acknowledged in time fails with a {@link ProducerException}. A key
 * or value that cannot be serialized fails with a {@link SerializationException}. An actor's thread
 * completes the results, so use the {@code Async} methods of a stage for slow work.
 */
public final class Producer<K, V> {
  private static final Executor LATER =
      CompletableFuture.delayedExecutor(1, TimeUnit.MILLISECONDS, Runnable::run);

  private final ProducerSettings<K, V> settings;
  private final TidemarkClient client;
  private final BufferMemory memory;
  private final Map<String, Topic> topics = new ConcurrentHashMap<>();

  /** Null without a transactional id. */
  private final Transactor transactor;

  record Topic(SendQueue sends, ActorRef<ProducerActor.Command> actor) {
    void add(QueueItem item) {
      if (sends.add(item)) {
        actor.tell(new ProducerActor.TakeSends());
      }
    }
  }

  private Producer(ProducerSettings<K, V> settings) {
    this.settings = settings;
    this.client = settings.client();
    this.memory = new BufferMemory(settings.bufferMemory());
    this.transactor = settings.transactionalId().isEmpty() ? null : new Transactor(settings);
  }

  /**
   * Creates a producer for all topics. A topic may also be created up to the delivery timeout after
   * the first send to it. Close the producer after use; otherwise the actor system's coordinated
   * shutdown closes it in the phase {@code service-stop}.
   */
  public static <K, V> Producer<K, V> create(ProducerSettings<K, V> settings) {
    Producer<K, V> producer = new Producer<>(settings);
    settings.client().opened(producer);
    return producer;
  }

  /**
   * Writes all incoming records like {@link #flow(ProducerSettings)}. Completes when all are
   * written.
   */
  public static <K, V> Sink<ProducerRecord<K, V>, CompletionStage<Done>> plainSink(
      ProducerSettings<K, V> settings) {
    return Flow.<ProducerRecord<K, V>>create()
        .map(record -> new ProducerMessage<>(record, NotUsed.getInstance()))
        .via(flow(settings))
        .toMat(Sink.ignore(), Keep.right());
  }

  /**
   * Like {@link #flow()}, but each stream has its own producer, which is closed with the stream.
   *
   * @param <P> type of the value that is passed through
   */
  public static <K, V, P> Flow<ProducerMessage<K, V, P>, Result<K, V, P>, NotUsed> flow(
      ProducerSettings<K, V> settings) {
    return Flow.fromMaterializer(
            (materializer, attributes) -> {
              Producer<K, V> producer = create(settings);
              return producer
                  .<P>flow()
                  .watchTermination(
                      (notUsed, ended) -> ended.whenComplete((done, why) -> producer.close()));
            })
        .mapMaterializedValue(ended -> NotUsed.getInstance());
  }

  /**
   * Writes the record of each message and emits the message after the acknowledgement, in the
   * original order. Applies back-pressure while the buffer is full or {@code parallelism} records
   * are unacknowledged. If a record fails, the stream fails. If its supervision strategy resumes,
   * the stream drops that message instead.
   */
  public <P> Flow<ProducerMessage<K, V, P>, Result<K, V, P>, NotUsed> flow() {
    record InFlight<K, V, P>(ProducerMessage<K, V, P> message, PendingSend result) {}
    return Flow.<ProducerMessage<K, V, P>>create()
        // One record at a time, so that only one waits for memory. A record that has its memory
        // is sent immediately.
        .mapAsync(
            1,
            message ->
                then(sendWithRoom(message.record(), null), it -> new InFlight<>(message, it)))
        .mapAsync(
            settings.parallelism(),
            sent -> then(sent.result(), written -> new Result<>(written, sent.message())));
  }

  /**
   * Like thenApply, but keeps the original exception, because the supervision strategy checks its
   * class.
   */
  private static <A, B> CompletionStage<B> then(CompletionStage<A> stage, Function<A, B> function) {
    CompletableFuture<B> result = new CompletableFuture<>();
    stage.whenComplete(
        (value, failure) -> {
          if (failure == null) {
            result.complete(function.apply(value));
          } else {
            result.completeExceptionally(failure);
          }
        });
    return result;
  }

  /**
   * Completes when the record is acknowledged according to the acks setting. Fails immediately with
   * {@link BufferExhaustedException} when the buffer is full. The caller may then send more slowly
   * and try this record again.
   */
  public CompletionStage<RecordMetadata> send(ProducerRecord<K, V> record) {
    PendingSend result = new PendingSend();
    RuntimeException refusal = offer(record, result, null);
    if (refusal != null) {
      result.completeExceptionally(refusal);
    }
    return result;
  }

  /**
   * Like {@link #send(ProducerRecord)}, but with a callback, for very high rates: a future costs
   * more than a small record. The callback is called exactly once. Callbacks of a partition are
   * called in the records' order, except for records that are rejected. The record's memory is
   * released after its callback returns. This method calls the callback itself only if the actor
   * system has ended.
   */
  public void send(ProducerRecord<K, V> record, SendCallback callback) {
    RuntimeException refusal = offer(record, Objects.requireNonNull(callback, "callback"), null);
    if (refusal != null) {
      refuse(callback, refusal);
    }
  }

  /**
   * Writes all records that {@code body} sends, or none of them (KIP-98). The body runs at once, on
   * the calling thread. If it throws, or one of its records fails, the transaction is aborted.
   * Transactions take effect one after the other, in the order of the calls.
   *
   * @return the result; the stage never fails
   * @throws IllegalStateException when the settings have no transactional id
   */
  public CompletionStage<TransactionResult> transact(
      java.util.function.Consumer<Transaction<K, V>> body) {
    return transactAsync(
        transaction -> {
          body.accept(transaction);
          return CompletableFuture.completedFuture(null);
        });
  }

  /** Like {@link #transact}, but the transaction stays open until the body's stage completes. */
  public CompletionStage<TransactionResult> transactAsync(
      Function<Transaction<K, V>, ? extends CompletionStage<?>> body) {
    if (transactor == null) {
      throw new IllegalStateException(
          "the producer has no transactional id; call withTransactionalId on its settings");
    }
    Transaction<K, V> transaction = new Transaction<>(this);
    CompletionStage<TransactionResult> result = transactor.run(transaction);
    CompletableFuture.completedFuture(transaction)
        .thenCompose(it -> body.apply(it).thenRun(() -> {}))
        .whenComplete((done, failure) -> transaction.close(RequestRetrier.cause(failure)));
    return result;
  }

  /**
   * Calls the callback a moment later. A caller that repeats a rejected record immediately would
   * otherwise keep all threads busy, and the actor that frees the memory could not run.
   */
  void refuse(SendCallback callback, RuntimeException refusal) {
    LATER.execute(
        () -> {
          try {
            client.executor().execute(() -> Callbacks.tell(callback, null, refusal));
          } catch (RejectedExecutionException e) {
            Callbacks.tell(callback, null, refusal);
          }
        });
  }

  /** Returns null if the callback will be called, otherwise the reason why it will not. */
  RuntimeException offer(
      ProducerRecord<K, V> record, SendCallback callback, Transaction<K, V> transaction) {
    try {
      OutgoingRecord outgoing = serialized(record, callback);
      if (!memory.tryReserve(outgoing.bytes)) {
        return bufferFullFailure(record, outgoing.bytes);
      }
      return hand(record, outgoing, transaction);
    } catch (RuntimeException e) {
      return e;
    }
  }

  /** Completes when the record is accepted; fails when it will never be sent. */
  CompletionStage<PendingSend> sendWithRoom(
      ProducerRecord<K, V> record, Transaction<K, V> transaction) {
    PendingSend written = new PendingSend();
    OutgoingRecord outgoing;
    try {
      outgoing = serialized(record, transaction == null ? written : transaction.counting(written));
    } catch (RuntimeException e) {
      return CompletableFuture.failedFuture(e);
    }
    if (outgoing.bytes > memory.limit()) {
      return CompletableFuture.failedFuture(bufferFullFailure(record, outgoing.bytes));
    }
    CompletableFuture<PendingSend> result = new CompletableFuture<>();
    memory
        .reserve(outgoing.bytes)
        .thenAccept(
            granted -> {
              RuntimeException refusal =
                  granted
                      ? hand(record, outgoing, transaction)
                      : bufferFullFailure(record, outgoing.bytes);
              if (refusal == null) {
                result.complete(written);
              } else {
                result.completeExceptionally(refusal);
              }
            });
    return result;
  }

  private OutgoingRecord serialized(ProducerRecord<K, V> record, SendCallback callback) {
    String topic = record.topic();
    int partition = record.partition();
    return new OutgoingRecord(
        partition,
        record.timestamp(),
        RecordPart.KEY.serialize(settings.keys(), topic, partition, record.key()),
        RecordPart.VALUE.serialize(settings.values(), topic, partition, record.value()),
        record.headers(),
        callback);
  }

  /** Passes the record to its topic's actor, which will complete it. Returns null then. */
  private RuntimeException hand(
      ProducerRecord<K, V> record, OutgoingRecord outgoing, Transaction<K, V> transaction) {
    try {
      if (transaction != null) {
        transaction.add(topic(record.topic()), outgoing);
      } else if (transactor == null) {
        topic(record.topic()).add(outgoing);
      } else {
        throw refusal(record, "a producer with a transactional id writes only within transact");
      }
      return null;
    } catch (RuntimeException e) {
      memory.release(outgoing.bytes);
      return e instanceof ProducerException ? e : refusal(record, e.toString());
    }
  }

  /** Fails a record of a transaction that could not begin. */
  void drop(OutgoingRecord record, Throwable reason) {
    Callbacks.tell((SendCallback) record.callback, null, reason);
    memory.release(record.bytes);
  }

  private Topic topic(String topic) {
    Topic known = topics.get(topic);
    return known != null
        ? known
        : topics.computeIfAbsent(
            topic,
            name -> {
              String problem = problemOf(name);
              if (problem != null) {
                throw new ProducerException(
                    ErrorCode.INVALID_TOPIC_EXCEPTION, name, -1, false, problem);
              }
              SendQueue sends = new SendQueue();
              return new Topic(sends, client.startProducer(name, sends, settings.core(), memory));
            });
  }

  private static String problemOf(String topic) {
    return TopicName.isInternal(topic)
        ? "only brokers can write to the internal topic '" + topic + "'"
        : TopicName.problemOf(topic);
  }

  private ProducerException bufferFullFailure(ProducerRecord<?, ?> record, long size) {
    if (size > memory.limit()) {
      return new ProducerException(
          ErrorCode.MESSAGE_TOO_LARGE,
          record.topic(),
          record.partition(),
          false,
          "the record needs %d bytes, but tidemark.producer.buffer-memory is only %d"
              .formatted(size, memory.limit()));
    }
    return memory.isClosed()
        ? new ProducerException(
            ErrorCode.PRODUCER_CLOSED,
            record.topic(),
            record.partition(),
            false,
            "the producer is closed")
        : new BufferExhaustedException(record.topic(), record.partition(), memory.limit());
  }

  private static ProducerException refusal(ProducerRecord<?, ?> record, String reason) {
    return new ProducerException(
        ErrorCode.INVALID_REQUEST, record.topic(), record.partition(), false, reason);
  }

  /**
   * Completes when all records that were sent before this call are acknowledged or have failed.
   * This does not cover transactions that have not begun; wait for their results.
   */
  public CompletionStage<Done> flush() {
    synchronized (topics) {
      CompletionStage<Void> flushed =
          memory.isClosed()
              ? memory.close()
              : CompletableFuture.allOf(
                  topics.values().stream().map(Producer::flush).toArray(CompletableFuture[]::new));
      return flushed.thenApply(nothing -> Done.getInstance());
    }
  }

  static CompletableFuture<Void> flush(Topic topic) {
    CompletableFuture<Void> done = new CompletableFuture<>();
    topic.add(new SendQueue.Flush(done));
    return done;
  }

  /**
   * Rejects all further records. Completes when all records that were sent before this call are
   * acknowledged or have failed.
   */
  public CompletionStage<Done> close() {
    return transactor == null ? closeNow() : transactor.close().thenCompose(ended -> closeNow());
  }

  private CompletionStage<Done> closeNow() {
    CompletionStage<Void> empty = memory.close();
    topics.values().forEach(Producer::flush);
    return empty.thenApply(nothing -> end());
  }

  private Done end() {
    synchronized (topics) {
      topics.values().forEach(topic -> topic.actor().tell(new ProducerActor.Close()));
      topics.clear();
    }
    client.closed(this);
    return Done.getInstance();
  }
}
