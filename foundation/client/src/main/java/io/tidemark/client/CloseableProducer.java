package io.tidemark.client;

import java.util.concurrent.CompletionStage;

/**
 * A producer for a try-with-resources statement. It suits a program or a test that writes some
 * records and ends. {@link Producer} itself cannot be such a resource, because its {@code close}
 * returns a stage.
 *
 * <pre>{@code
 * CompletionStage<RecordMetadata> written;
 * try (var producer = CloseableProducer.create(settings)) {
 *   written = producer.send(new ProducerRecord<>("orders", "customer-17", "two coffees"));
 * }
 * }</pre>
 */
public final class CloseableProducer<K, V> implements AutoCloseable {
  private final Producer<K, V> producer;

  private CloseableProducer(Producer<K, V> producer) {
    this.producer = producer;
  }

  /** Creates a producer, like {@link Producer#create}. */
  public static <K, V> CloseableProducer<K, V> create(ProducerSettings<K, V> settings) {
    return new CloseableProducer<>(Producer.create(settings));
  }

  /** Sends a record, like {@link Producer#send(ProducerRecord)}. */
  public CompletionStage<RecordMetadata> send(ProducerRecord<K, V> record) {
    return producer.send(record);
  }

  /** Returns the producer, for its transactions, flows and other methods. */
  public Producer<K, V> producer() {
    return producer;
  }

  /**
   * Rejects further records, and waits until all earlier records and transactions have succeeded or
   * failed. A failure is reported only through the record's or transaction's own stage.
   *
   * <p>During an outage, the wait lasts until the delivery timeout, and an interrupt does not end
   * it. In an actor, a stream or a {@link SendCallback}, use {@link Producer#close} instead.
   */
  @Override
  public void close() {
    producer.close().toCompletableFuture().join();
  }
}
