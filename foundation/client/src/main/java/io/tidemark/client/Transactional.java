package io.tidemark.client;

import akka.Done;
import akka.NotUsed;
import akka.japi.Pair;
import akka.stream.Materializer;
import akka.stream.javadsl.Flow;
import akka.stream.javadsl.FlowWithContext;
import akka.stream.javadsl.Keep;
import akka.stream.javadsl.Sink;
import akka.stream.javadsl.Source;
import akka.stream.javadsl.SourceWithContext;
import io.tidemark.common.IsolationLevel;
import io.tidemark.internal.dispatch.ForeignStages;
import io.tidemark.internal.record.RecordBatchBuilder;
import io.tidemark.serialization.SerializationException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.jspecify.annotations.Nullable;

/**
 * Provides streams that consume, transform and produce exactly once, as in Alpakka Kafka. Each
 * transaction commits the output records together with the offsets of their input records
 * (KIP-447).
 *
 * <pre>{@code
 * Transactional.source(consumerSettings, Subscriptions.topics("orders"))
 *     .map(message -> message.produce(invoiceFor(message.record())))
 *     .runWith(Transactional.sink(producerSettings, "invoicing-1"), system);
 * }</pre>
 *
 * <p>Dropping or reordering messages between the source and the sink aborts the transaction. The
 * stream fails whenever a transaction is not committed. Restart the whole stream, for example with
 * {@link Consumer#restartOnFailures}, to resume after the last committed transaction.
 */
public final class Transactional {
  /**
   * The highest transaction timeout of a flow. If a group member outside the cluster crashes, its
   * open transaction blocks its partitions until the timeout.
   */
  private static final int MAX_TIMEOUT_MS = 10_000;

  /**
   * Divides the buffer memory among transactions, because a flow collects records for further
   * transactions while it writes one.
   */
  private static final int TRANSACTIONS_PER_BUFFER = 4;

  private Transactional() {}

  /**
   * An element of {@link #source}.
   *
   * @param record the consumed record
   * @param partitionOffset the offset that the transaction will commit
   */
  public record Message<K, V>(ConsumerRecord<K, V> record, PartitionOffset partitionOffset) {
    /**
     * Returns an envelope with one output record for this message.
     *
     * @throws IllegalStateException if records were already produced for this message
     */
    public <L, W> Envelope<L, W> produce(ProducerRecord<L, W> result) {
      ProducerRecord.requirePresent(result);
      return produce(List.of(result));
    }

    /**
     * Returns an envelope with all output records for this message. Pass an empty list to filter
     * the message out while still committing its offset.
     *
     * @throws IllegalStateException if the list is not empty and records were already produced for
     *     this message
     */
    public <L, W> Envelope<L, W> produce(List<ProducerRecord<L, W>> results) {
      return envelopeOf(results, partitionOffset);
    }
  }

  /**
   * The output for one consumed record, created with {@link Message#produce(List)}. It is also what
   * {@link #flow} emits for each committed envelope.
   *
   * @param records the records to write, possibly none
   * @param partitionOffset the offset to commit in the same transaction
   */
  public record Envelope<K, V>(List<ProducerRecord<K, V>> records, PartitionOffset partitionOffset)
      implements ProducerMessage.Envelope<K, V, PartitionOffset> {
    /** Returns the {@link #partitionOffset}. */
    @Override
    public PartitionOffset passThrough() {
      return partitionOffset;
    }
  }

  /** Creates the envelope for an offset, and rejects a second one with records. */
  private static <K, V> Envelope<K, V> envelopeOf(
      List<ProducerRecord<K, V>> records, @Nullable PartitionOffset offset) {
    if (offset == null) {
      throw new IllegalArgumentException(
          "the envelope has no offset to commit. Pass the message's partitionOffset() through");
    }
    List<ProducerRecord<K, V>> copy = ProducerRecord.copyOfAll(records);
    if (!copy.isEmpty()) {
      offset.markOutputProduced();
    }
    return new Envelope<>(copy, offset);
  }

  private static <K, V> Envelope<K, V> envelopeOf(
      ProducerMessage.Envelope<K, V, PartitionOffset> message) {
    return message instanceof Envelope<K, V> checked
        ? checked
        : envelopeOf(message.records(), message.passThrough());
  }

  /**
   * Reads committed records as a member of a group. Fails when the group removes the member, or
   * when a partition moves before its records are committed.
   *
   * @throws IllegalArgumentException without a group id, or when the subscription assigns
   *     partitions itself
   */
  public static <K, V> Source<Message<K, V>, Consumer.Control> source(
      ConsumerSettings<K, V> settings, Subscription subscription) {
    if (subscription instanceof Subscription.Assignment) {
      throw new IllegalArgumentException(
          "a transactional source must start at its group's offsets; use Subscriptions.topics");
    }
    return Consumer.partitionFeeds(
            settings.withIsolationLevel(IsolationLevel.READ_COMMITTED),
            subscription,
            ConsumerSetup.CommitMode.BY_TRANSACTIONS)
        .flatMapMerge(Consumer.MAX_PARTITIONS, PartitionFeed::source)
        .via(
            new DeserializeStage<>(
                settings,
                (fetched, record) ->
                    new Message<>(
                        record,
                        fetched.feed().transactionalOffsetOf(record, fetched.materialization()))));
  }

  /** Like {@link #source}, but carries each record's offset as its context. */
  public static <K, V>
      SourceWithContext<ConsumerRecord<K, V>, PartitionOffset, Consumer.Control>
          sourceWithOffsetContext(ConsumerSettings<K, V> settings, Subscription subscription) {
    return source(settings, subscription)
        .asSourceWithContext(Message::partitionOffset)
        .map(Message::record);
  }

  /**
   * Writes the envelopes in transactions, and emits each one after its commit. A transaction has
   * the envelopes of one {@code eos-commit-interval}, at most {@code parallelism}. It ends earlier
   * when its records fill a quarter of {@code buffer-memory}.
   *
   * @param transactionalId see {@link ProducerSettings#withTransactionalId}
   * @param <I> type of the envelopes, from {@link Message#produce(List)} or from the methods of
   *     {@link ProducerMessage}. An envelope without records still commits its offset
   */
  public static <K, V, I extends ProducerMessage.Envelope<K, V, PartitionOffset>>
      Flow<I, Envelope<K, V>, NotUsed> flow(
          ProducerSettings<K, V> settings, String transactionalId) {
    ProducerSettings<K, V> producerSettings =
        settings
            .withTransactionalId(transactionalId)
            .withTransactionTimeout(
                Duration.ofMillis(
                    Math.min(MAX_TIMEOUT_MS, settings.validated().transactionTimeoutMs())));
    return Flow.fromMaterializer(
            (materializer, attributes) -> {
              Producer<ByteBuffer, ByteBuffer> producer =
                  Producer.create(producerSettings.forBytes());
              CommitterRegistration registration = new CommitterRegistration();
              return Flow.<I>create()
                  .map(
                      message -> {
                        Envelope<K, V> envelope = envelopeOf(message);
                        registration.registerConsumerOf(envelope.partitionOffset().committable);
                        return Serialized.of(envelope, producerSettings);
                      })
                  .groupedWeightedWithin(
                      Math.max(
                          1, producerSettings.validated().bufferMemory() / TRANSACTIONS_PER_BUFFER),
                      producerSettings.validated().parallelism(),
                      Serialized::bytes,
                      producerSettings.validated().commitInterval())
                  .mapAsync(1, envelopes -> commit(producer, envelopes, materializer))
                  .mapConcat(committed -> committed)
                  .map(Serialized::envelope)
                  // Resuming would commit the offsets of records that were not written.
                  .addAttributes(StageSupervision.NEVER_RESUME)
                  .watchTermination(
                      (notUsed, ended) ->
                          ForeignStages.detach(ended)
                              .whenComplete(
                                  (done, failure) ->
                                      producer.close().thenRun(registration::deregister)));
            })
        .mapMaterializedValue(ended -> NotUsed.getInstance());
  }

  /**
   * Returns a sink that writes the envelopes in transactions, like {@link #flow}. Its stage
   * completes when all envelopes are committed.
   */
  public static <K, V, I extends ProducerMessage.Envelope<K, V, PartitionOffset>>
      Sink<I, CompletionStage<Done>> sink(ProducerSettings<K, V> settings, String transactionalId) {
    return Transactional.<K, V, I>flow(settings, transactionalId)
        .toMat(ForeignStages.detachSink(Sink.ignore()), Keep.right());
  }

  /** Like {@link #flow}, but for the offsets that {@link #sourceWithOffsetContext} carries. */
  public static <K, V>
      FlowWithContext<
              ProducerMessage.Envelope<K, V, NotUsed>,
              PartitionOffset,
              Envelope<K, V>,
              PartitionOffset,
              NotUsed>
          flowWithOffsetContext(ProducerSettings<K, V> settings, String transactionalId) {
    Flow<ProducerMessage.Envelope<K, V, PartitionOffset>, Envelope<K, V>, NotUsed> flow =
        flow(settings, transactionalId);
    return flow.asFlowWithContext(
        ProducerMessage.Envelope::withPassThrough, Envelope::partitionOffset);
  }

  /** Like {@link #sink}, but for the offsets that {@link #sourceWithOffsetContext} carries. */
  public static <K, V>
      Sink<Pair<ProducerMessage.Envelope<K, V, NotUsed>, PartitionOffset>, CompletionStage<Done>>
          sinkWithOffsetContext(ProducerSettings<K, V> settings, String transactionalId) {
    return flowWithOffsetContext(settings, transactionalId)
        .asFlow()
        .toMat(ForeignStages.detachSink(Sink.ignore()), Keep.right());
  }

  /**
   * An envelope with its records as bytes, so that its size is known while it waits.
   *
   * @param failure why serialization failed, or null. A failure aborts the transaction, which also
   *     fails the source
   */
  private record Serialized<K, V>(
      Envelope<K, V> envelope,
      List<ProducerRecord<ByteBuffer, ByteBuffer>> records,
      long bytes,
      @Nullable RuntimeException failure) {

    static <K, V> Serialized<K, V> of(Envelope<K, V> envelope, ProducerSettings<K, V> settings) {
      try {
        return serialize(envelope, settings);
      } catch (SerializationException | ProducerException failure) {
        settings.client().metrics().producerErrors().increment();
        return new Serialized<>(envelope, List.of(), 0, failure);
      }
    }

    private static <K, V> Serialized<K, V> serialize(
        Envelope<K, V> envelope, ProducerSettings<K, V> settings) {
      List<ProducerRecord<ByteBuffer, ByteBuffer>> records = new ArrayList<>();
      long bytes = 0;
      for (ProducerRecord<K, V> it : envelope.records()) {
        ProducerRecord<ByteBuffer, ByteBuffer> record = settings.serialize(it);
        records.add(record);
        bytes +=
            RecordBatchBuilder.maxBytesForRecord(record.key(), record.value(), record.headers());
      }
      return new Serialized<>(envelope, records, bytes, null);
    }
  }

  /**
   * Writes the envelopes' records and offsets in one transaction. The stage completes with the
   * envelopes if the transaction is committed, and fails otherwise.
   */
  private static <K, V> CompletionStage<List<Serialized<K, V>>> commit(
      Producer<ByteBuffer, ByteBuffer> producer,
      List<Serialized<K, V>> envelopes,
      Materializer materializer) {
    CompletableFuture<List<Serialized<K, V>>> committed = new CompletableFuture<>();
    producer
        .transactAsync(
            transaction -> {
              envelopes.forEach(it -> transaction.sendOffset(it.envelope().partitionOffset()));
              for (Serialized<K, V> it : envelopes) {
                if (it.failure() != null) {
                  throw it.failure();
                }
              }
              return ForeignStages.detach(
                  Source.from(envelopes)
                      .mapConcat(Serialized::records)
                      .mapAsync(1, transaction::sendWhenBufferHasRoom)
                      .run(materializer));
            })
        .thenApply(ConsumerHandle::failureOf)
        .thenAccept(
            failure -> {
              if (failure == null) {
                committed.complete(envelopes);
              } else {
                committed.completeExceptionally(failure);
              }
            });
    return committed;
  }
}
