package io.tidemark.client;

import static java.util.concurrent.TimeUnit.SECONDS;

import io.tidemark.client.internal.LoggerNames;
import io.tidemark.client.internal.metrics.ConsumerCounters;
import io.tidemark.common.Acks;
import io.tidemark.common.Compression;
import io.tidemark.common.ErrorCode;
import io.tidemark.common.Header;
import io.tidemark.internal.dispatch.FailureCauses;
import io.tidemark.internal.text.EscapingLogger;
import io.tidemark.serialization.Serializer;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import org.slf4j.Logger;

/**
 * Handles the records that one consumer stream cannot deserialize or process, so that reading can
 * continue. It logs the failures, at most one per second. For a consumer with {@code bad-records =
 * dead-letter}, it also copies the records to the dead-letter topic. This class is thread-safe.
 */
final class BadRecordHandler {
  private static final Logger LOG = EscapingLogger.of(LoggerNames.CONSUMER);

  /** The minimum time between log lines, because a topic may have very many bad records. */
  private static final long LOG_INTERVAL_NANOS = SECONDS.toNanos(1);

  /**
   * The maximum length of the failure text in logs and headers, because an exception may quote the
   * whole value.
   */
  private static final int MAX_REASON_LENGTH = 1_000;

  private final ConsumerSettings<?, ?> settings;

  /** Guarded by this object, because a dead letter is sent again on a producer's thread. */
  private final Map<Compression, Producer<ByteBuffer, ByteBuffer>> deadLetterProducers =
      new EnumMap<>(Compression.class);

  private boolean isClosed;
  private long lastLoggedAtNanos = System.nanoTime() - LOG_INTERVAL_NANOS;
  private long suppressedCount;

  BadRecordHandler(ConsumerSettings<?, ?> settings) {
    this.settings = settings;
  }

  /**
   * Returns whether a bad record is copied rather than skipped. The copy of a record from the
   * dead-letter topic itself would be read and copied again and again, until the disk is full.
   */
  boolean needsDeadLetter(ConsumerRecord<?, ?> record) {
    return settings.badRecords() == ConsumerSettings.BadRecords.DEAD_LETTER
        && !record.topic().equals(settings.validated().deadLetterTopic());
  }

  /** Logs and counts a record that is dropped without a dead letter. */
  void skip(ConsumerRecord<?, ?> record, String reason) {
    logRateLimited("Skipped a record", reason);
    count(record, ConsumerCounters::skipped);
  }

  private void count(ConsumerRecord<?, ?> record, Function<ConsumerCounters, LongAdder> counter) {
    var lease = settings.openCounters(record.topic());
    counter.apply(lease.counters()).increment();
    lease.close();
  }

  /**
   * Copies a record to the dead-letter topic, and completes when the copy is acknowledged.
   * Additional headers name the record's origin and the failure, unless they would make the record
   * too large.
   */
  CompletionStage<RecordMetadata> sendToDeadLetterTopic(
      ConsumerRecord<ByteBuffer, ByteBuffer> record, String reason) {
    logRateLimited(
        "Sending a record to dead-letter topic " + settings.validated().deadLetterTopic(), reason);
    List<Header> headers = new ArrayList<>(record.headers());
    headers.add(header("tidemark.topic", record.topic()));
    headers.add(header("tidemark.partition", record.partition()));
    headers.add(header("tidemark.offset", record.offset()));
    headers.add(header("tidemark.timestamp", record.timestamp()));
    headers.add(header("tidemark.failure", shorten(reason)));
    return sendFirstThatFits(toDeadLetter(record, headers), toDeadLetter(record, record.headers()))
        .thenApply(
            stored -> {
              count(record, ConsumerCounters::deadLetters);
              return stored;
            });
  }

  /**
   * Sends one of a dead letter's two forms. If both are too large, it tries them with compression,
   * because the original may have been compressed. Which codec is better depends on the data.
   */
  private CompletionStage<RecordMetadata> sendFirstThatFits(
      ProducerRecord<ByteBuffer, ByteBuffer> withOrigin,
      ProducerRecord<ByteBuffer, ByteBuffer> withoutOrigin) {
    CompletionStage<RecordMetadata> sent =
        orIfTooLarge(
            send(withOrigin, UnaryOperator.identity()),
            () -> send(withoutOrigin, UnaryOperator.identity()));
    for (ProducerRecord<ByteBuffer, ByteBuffer> deadLetter : List.of(withOrigin, withoutOrigin)) {
      for (Compression codec : List.of(Compression.ZSTD, Compression.GZIP)) {
        sent = orIfTooLarge(sent, () -> send(deadLetter, it -> it.withCompression(codec)));
      }
    }
    return sent;
  }

  private synchronized CompletionStage<RecordMetadata> send(
      ProducerRecord<ByteBuffer, ByteBuffer> deadLetter,
      UnaryOperator<ProducerSettings<ByteBuffer, ByteBuffer>> adjustment) {
    if (isClosed) {
      return CompletableFuture.failedFuture(new IllegalStateException("the consumer has stopped"));
    }
    ProducerSettings<ByteBuffer, ByteBuffer> producerSettings =
        adjustment.apply(
            ProducerSettings.create(
                    settings.client(), Serializer.byteBuffer(), Serializer.byteBuffer())
                // With the application's transactional ID, the two producers would fence each
                // other.
                .withTransactionalId("")
                .withAcks(Acks.ALL));
    return deadLetterProducers
        .computeIfAbsent(
            producerSettings.validated().core().compression(),
            codec -> Producer.create(producerSettings))
        .send(deadLetter);
  }

  private static CompletionStage<RecordMetadata> orIfTooLarge(
      CompletionStage<RecordMetadata> sent, Supplier<CompletionStage<RecordMetadata>> nextAttempt) {
    return sent.exceptionallyCompose(
        thrown -> isTooLarge(thrown) ? nextAttempt.get() : CompletableFuture.failedFuture(thrown));
  }

  /**
   * Builds the dead letter with a new timestamp. If it kept the timestamp of an old record,
   * retention could delete it immediately.
   */
  private ProducerRecord<ByteBuffer, ByteBuffer> toDeadLetter(
      ConsumerRecord<ByteBuffer, ByteBuffer> record, List<Header> headers) {
    return new ProducerRecord<>(
        settings.validated().deadLetterTopic(),
        ProducerRecord.ANY_PARTITION,
        ProducerRecord.SEND_TIME,
        record.key(),
        record.value(),
        headers);
  }

  private static boolean isTooLarge(Throwable failure) {
    return FailureCauses.unwrap(failure) instanceof ProducerException cause
        && cause.error() == ErrorCode.MESSAGE_TOO_LARGE;
  }

  private static String shorten(String reason) {
    return reason.substring(0, Math.min(reason.length(), MAX_REASON_LENGTH));
  }

  private static Header header(String name, Object value) {
    return new Header(name, StandardCharsets.UTF_8.encode(value.toString()));
  }

  private synchronized void logRateLimited(String action, String reason) {
    long now = System.nanoTime();
    if (now - lastLoggedAtNanos < LOG_INTERVAL_NANOS) {
      suppressedCount++;
      return;
    }
    String suppressedNote =
        suppressedCount == 0
            ? ""
            : "; " + suppressedCount + " similar failures since the last message";
    LOG.warn("{}: {}{}", action, shorten(reason), suppressedNote);
    lastLoggedAtNanos = now;
    suppressedCount = 0;
  }

  synchronized void close() {
    isClosed = true;
    deadLetterProducers.values().forEach(Producer::close);
  }
}
