package io.tidemark.entities.internal.outbox;

import io.tidemark.client.ProducerRecord;
import io.tidemark.internal.metadata.MetadataImage;
import io.tidemark.internal.protocol.TopicName;
import io.tidemark.internal.record.RecordBatchBuilder;
import io.tidemark.internal.record.RecordReader;
import java.nio.ByteBuffer;
import org.jspecify.annotations.Nullable;

/**
 * Checks that the destination topic will accept a message before an outbox sends it, for example
 * that the topic exists and the message is not too large.
 *
 * <p>An outbox publishes the events of several partitions in one transaction, so a single rejected
 * message would abort all of them again and again. Checking first attributes the failure to one
 * event, which blocks only its own partition and can be skipped by an operator.
 */
public final class OutboxMessageValidator {
  private OutboxMessageValidator() {}

  /**
   * Checks a message against its destination topic's current configuration.
   *
   * @throws IllegalArgumentException if the topic would reject the message
   */
  public static void validate(
      ProducerRecord<ByteBuffer, ByteBuffer> message, MetadataImage image, long nowMs) {
    String problem = findRejectionReason(message, image, nowMs);
    if (problem != null) {
      throw new IllegalArgumentException(
          "topic '%s' cannot take the message: %s".formatted(message.topic(), problem));
    }
  }

  /** Returns why the destination topic would reject the message, or null if it would accept it. */
  private static @Nullable String findRejectionReason(
      ProducerRecord<ByteBuffer, ByteBuffer> message, MetadataImage image, long nowMs) {
    var topic = image.topicsByName().get(message.topic());
    if (topic == null) {
      return "it does not exist";
    } else if (TopicName.isInternal(topic.name())) {
      return "it is internal";
    } else if (message.partition() >= topic.partitions()) {
      return "it has no partition " + message.partition();
    } else if (message.key() == null && topic.config().compaction() != null) {
      return "it is compacted, and needs a key";
    } else if (message.headers().size() > RecordReader.MAX_HEADERS) {
      return "allowed are %s headers".formatted(RecordReader.MAX_HEADERS);
    }
    int bytes =
        RecordBatchBuilder.maxBytesForRecord(message.key(), message.value(), message.headers());
    int maxBytes = Math.min(topic.config().maxMessageBytes(), image.maxBatchBytes());
    long timestamp = message.timestamp() == ProducerRecord.SEND_TIME ? nowMs : message.timestamp();
    if (bytes > maxBytes) {
      return "it needs %s bytes, but the limit is %s".formatted(bytes, maxBytes);
    }
    return topic.config().timestamps().problemOf(timestamp, nowMs);
  }
}
