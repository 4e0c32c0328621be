package io.tidemark.client;

import akka.Done;
import akka.NotUsed;
import akka.japi.Pair;
import akka.stream.javadsl.Flow;
import akka.stream.javadsl.FlowWithContext;
import akka.stream.javadsl.Keep;
import akka.stream.javadsl.Sink;
import io.tidemark.client.ProducerMessage.Envelope;
import io.tidemark.client.ProducerMessage.Result;
import io.tidemark.client.internal.ClientShutdown;
import io.tidemark.internal.dispatch.FailureCauses;
import io.tidemark.internal.dispatch.ForeignStages;
import io.tidemark.serialization.SerializationException;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Writes records to topics. A producer is thread-safe, and is meant to be shared.
 *
 * <pre>{@code
 * Producer<String, String> producer =
 *     Producer.create(ProducerSettings.create(client, Serializer.string(), Serializer.string()));
 * CompletionStage<RecordMetadata> written =
 *     producer.send(new ProducerRecord<>("orders", "customer-17", "two coffees"));
 * }</pre>
 *
 * <p>With {@code acks = all}, an acknowledged record is written exactly once, despite retries and
 * leader changes. Records that one thread sends to a partition are written in that order.
 * Unacknowledged records occupy at most {@code buffer-memory} in total, and no partition, topic or
 * leader can fill it and stop the others.
 *
 * <p>A record fails with {@link ProducerException} if it is rejected or is not acknowledged within
 * the delivery timeout, and with {@link SerializationException} if its key or value cannot be
 * serialized.
 *
 * <p>You may block in a callback of a returned stage. Other results are then delivered on another
 * thread, so callbacks can run out of order.
 */
public final class Producer<K, V> {

  private final ProducerSettings<K, V> settings;
  private final RecordSender<K, V> sender;
  private final ClientShutdown.OpenProducer shutdownHooks =
      new ClientShutdown.OpenProducer(this::flush, this::close);

  /** Runs this producer's transactions, or is null if the producer has no transactional ID. */
  private final @Nullable TransactionRunner transactionRunner;

  private Producer(ProducerSettings<K, V> settings) {
    this.settings = settings;
    this.sender = new RecordSender<>(settings);
    this.transactionRunner =
        settings.validated().transactionalId().isEmpty() ? null : new TransactionRunner(settings);
  }

  /**
   * Creates a producer that can write to any topic. If a topic does not exist yet, its records wait
   * for it until the delivery timeout. Call {@link #close} after use. Otherwise, the producer is
   * closed by {@link TidemarkClient#stop} or by the coordinated shutdown, after this node's sharded
   * entities and singletons have stopped.
   */
  public static <K, V> Producer<K, V> create(ProducerSettings<K, V> settings) {
    Producer<K, V> producer = new Producer<>(settings);
    settings.client().shutdownHooks().addProducer(producer.shutdownHooks);
    return producer;
  }

  /**
   * Returns a sink that writes records with a producer of its own. The sink's stage completes when
   * the stream has ended and all records are acknowledged. Failures are handled as in {@link
   * #flow()}.
   */
  public static <K, V> Sink<ProducerRecord<K, V>, CompletionStage<Done>> plainSink(
      ProducerSettings<K, V> settings) {
    return sendFlow(settings, SendElements.records())
        .toMat(ForeignStages.detachSink(Sink.ignore()), Keep.right());
  }

  /**
   * Like {@link #flow()}, but each stream has its own producer, which is closed with the stream.
   *
   * @param <P> type of the value that is passed through
   */
  public static <K, V, P> Flow<ProducerMessage<K, V, P>, Result<K, V, P>, NotUsed> flow(
      ProducerSettings<K, V> settings) {
    return sendFlow(settings, SendElements.messages());
  }

  /**
   * Like {@link #flow(ProducerSettings)}, but for envelopes with any number of records. It emits
   * one result per envelope, in the original order, after all of the envelope's records are
   * acknowledged.
   *
   * <p>An envelope's records are not written atomically. If one fails and the supervision strategy
   * resumes, the others are still written, and the envelope has no result.
   *
   * @param <P> type of the value that is passed through
   */
  public static <K, V, P>
      Flow<Envelope<K, V, P>, ProducerMessage.Results<K, V, P>, NotUsed> flexiFlow(
          ProducerSettings<K, V> settings) {
    return sendFlow(settings, SendElements.envelopes());
  }

  /**
   * Like {@link #flexiFlow}, but passes the stream's context through.
   *
   * @param <C> type of the context, such as an offset to commit
   */
  public static <K, V, C>
      FlowWithContext<Envelope<K, V, NotUsed>, C, ProducerMessage.Results<K, V, C>, C, NotUsed>
          flowWithContext(ProducerSettings<K, V> settings) {
    return Producer.<K, V, C>flexiFlow(settings)
        .asFlowWithContext(Envelope::withPassThrough, ProducerMessage.Results::passThrough);
  }

  /**
   * Returns a sink that writes each envelope's records, and then commits the offset that the
   * envelope passes through. An offset is committed only after the records of its envelope and of
   * all earlier envelopes are acknowledged, so delivery is at-least-once. Offsets are checked and
   * batched as by {@link Committer}.
   *
   * <p>The sink's stage completes when the stream has ended and all offsets are committed. It fails
   * if a record or a commit fails, whatever the supervision strategy, because resuming would commit
   * past a record that was not written.
   *
   * @param <I> type of the envelopes, which pass an offset or a batch of offsets through
   */
  public static <K, V, I extends Envelope<K, V, ? extends Committable>>
      Sink<I, CompletionStage<Done>> committableSink(
          ProducerSettings<K, V> producerSettings, CommitterSettings committerSettings) {
    return sendFlow(producerSettings, SendElements.<K, V, I>committableEnvelopes())
        .mapConcat(offsets -> offsets)
        .via(Committer.flow(committerSettings))
        .addAttributes(StageSupervision.NEVER_RESUME)
        .toMat(ForeignStages.detachSink(Sink.ignore()), Keep.right());
  }

  /**
   * Like {@link #committableSink}, but for a stream that carries its offsets as context.
   *
   * @param <I> type of the envelopes, whose own pass-through values are ignored
   * @param <C> type of the context
   */
  public static <K, V, I extends Envelope<K, V, ?>, C extends Committable>
      Sink<Pair<I, C>, CompletionStage<Done>> committableSinkWithOffsetContext(
          ProducerSettings<K, V> producerSettings, CommitterSettings committerSettings) {
    return Flow.<Pair<I, C>>create()
        .<Envelope<K, V, C>>map(pair -> pair.first().withPassThrough(pair.second()))
        .toMat(committableSink(producerSettings, committerSettings), Keep.right());
  }

  /** Returns a flow in which each stream has its own producer, which is closed with the stream. */
  private static <K, V, I, O> Flow<I, O, NotUsed> sendFlow(
      ProducerSettings<K, V> settings, SendElements<K, V, I, O> elements) {
    return Flow.fromGraph(
        new SendStage<>(
            settings.validated().parallelism(),
            () -> {
              Producer<K, V> producer = create(settings);
              return new SendStage.Lease<>(producer.sender, producer::close);
            },
            elements));
  }

  /**
   * Writes the record of each message and emits the message after the acknowledgement, in the
   * original order. Applies back-pressure while the buffer is full or {@code parallelism} records
   * are unacknowledged. If a record fails, the stream fails. If its supervision strategy resumes,
   * the stream drops that message instead.
   */
  public <P> Flow<ProducerMessage<K, V, P>, Result<K, V, P>, NotUsed> flow() {
    return Flow.fromGraph(
        new SendStage<>(
            settings.validated().parallelism(),
            () -> new SendStage.Lease<>(sender, () -> {}),
            SendElements.<K, V, P>messages()));
  }

  /**
   * Sends a record, and completes when it is acknowledged according to the acks setting. Fails with
   * {@link BufferExhaustedException} instead of waiting when the buffer is full. The caller may
   * then send more slowly and try this record again.
   */
  public CompletionStage<RecordMetadata> send(ProducerRecord<K, V> record) {
    PendingSend result = sender.newPendingSend(null);
    RuntimeException rejection = sender.trySend(record, result, null);
    if (rejection != null) {
      result.completeExceptionally(rejection);
    }
    return result;
  }

  /**
   * Like {@link #send(ProducerRecord)}, but with a callback, for very high rates: a future costs
   * more than a small record. The callback is called exactly once. Callbacks of a partition are
   * called in the records' order, except for records that are rejected. The record's memory is
   * released after its callback returns.
   */
  public void send(ProducerRecord<K, V> record, SendCallback callback) {
    RuntimeException rejection =
        sender.trySend(record, Objects.requireNonNull(callback, "callback"), null);
    if (rejection != null) {
      sender.rejectLater(callback, rejection);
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
    if (transactionRunner == null) {
      throw new IllegalStateException(
          "the producer has no transactional id; call withTransactionalId on its settings");
    }
    Transaction<K, V> transaction = new Transaction<>(sender);
    CompletionStage<TransactionResult> result = transactionRunner.run(transaction);
    CompletableFuture.completedFuture(transaction)
        .thenCompose(it -> ForeignStages.detach(body.apply(it)).thenRun(() -> {}))
        .whenComplete((done, failure) -> transaction.endBody(FailureCauses.unwrap(failure)));
    return sender.completionQueue.deliver(result);
  }

  /**
   * Sends the buffered records without lingering, and completes when all records that were sent
   * before this call are acknowledged or have failed. This does not cover transactions that have
   * not begun; wait for their results.
   */
  public CompletionStage<Done> flush() {
    return sender.flush();
  }

  /**
   * Rejects further records, and completes when all earlier records and transactions have succeeded
   * or failed. Calling this method again has no further effect. It is the producer's equivalent of
   * {@code stop()}, and is named as in Kafka. For a try-with-resources statement, see {@link
   * CloseableProducer}.
   */
  public CompletionStage<Done> close() {
    return transactionRunner == null
        ? closeSender()
        : transactionRunner.close().thenCompose(ended -> closeSender());
  }

  private CompletionStage<Done> closeSender() {
    return sender
        .close()
        .thenApply(
            done -> {
              settings.client().shutdownHooks().removeProducer(shutdownHooks);
              return done;
            });
  }
}
