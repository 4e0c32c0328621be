package io.tidemark.client;

import akka.NotUsed;
import akka.annotation.DoNotInherit;
import java.util.Collection;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * An input element of {@link Producer#flow()}, with exactly one record.
 *
 * <p>As in Alpakka Kafka, the methods {@link #single}, {@link #multi} and {@link
 * #passThrough(Object)} create an {@link Envelope} with one record, any number of records, or none.
 * Envelopes are the input of {@link Producer#flexiFlow}, {@link Producer#committableSink} and
 * {@link Transactional#flow}.
 *
 * @param record the record to write
 * @param passThrough a value that is handed back with the result, such as an offset to commit, or
 *     null
 */
public record ProducerMessage<K, V, P>(ProducerRecord<K, V> record, @Nullable P passThrough) {

  /**
   * Creates a message.
   *
   * @throws NullPointerException if the record is null
   */
  public ProducerMessage {
    ProducerRecord.requirePresent(record);
  }

  /**
   * Returns an envelope with one record.
   *
   * @throws NullPointerException if the record is null
   */
  public static <K, V, P> Envelope<K, V, P> single(
      ProducerRecord<K, V> record, @Nullable P passThrough) {
    return new Message<>(record, passThrough);
  }

  /** Returns an envelope with one record, for a stream that carries its offsets as context. */
  public static <K, V> Envelope<K, V, NotUsed> single(ProducerRecord<K, V> record) {
    return single(record, NotUsed.getInstance());
  }

  /**
   * Returns an envelope with any number of records, which are sent in the collection's order.
   *
   * @throws NullPointerException if a record is null
   */
  public static <K, V, P> Envelope<K, V, P> multi(
      Collection<ProducerRecord<K, V>> records, @Nullable P passThrough) {
    return new MultiMessage<>(ProducerRecord.copyOfAll(records), passThrough);
  }

  /**
   * Returns an envelope with any number of records, for a stream that carries its offsets as
   * context. Pass an empty list to write nothing.
   */
  public static <K, V> Envelope<K, V, NotUsed> multi(Collection<ProducerRecord<K, V>> records) {
    return multi(records, NotUsed.getInstance());
  }

  /**
   * Returns an envelope without records. Use it instead of {@code filter}, so that the offset of a
   * message without output is still committed.
   */
  public static <K, V, P> Envelope<K, V, P> passThrough(@Nullable P passThrough) {
    return new PassThroughMessage<>(passThrough);
  }

  /**
   * The records to write for one element of a stream, and a value that is passed through.
   *
   * @param <P> type of the value that is passed through
   */
  @DoNotInherit
  public interface Envelope<K, V, P> {
    /** Returns the records to write, possibly none. */
    List<ProducerRecord<K, V>> records();

    /** Returns the value that is handed back with the result, such as an offset to commit. */
    @Nullable P passThrough();

    /** Returns an envelope with the same records and another pass-through value. */
    default <Q> Envelope<K, V, Q> withPassThrough(@Nullable Q value) {
      return new MultiMessage<>(records(), value);
    }
  }

  /**
   * An envelope with one record, whose result is a {@link Result}.
   *
   * @param record the record to write
   * @param passThrough the value that is handed back with the result
   */
  public record Message<K, V, P>(ProducerRecord<K, V> record, @Nullable P passThrough)
      implements Envelope<K, V, P> {
    /**
     * Creates an envelope.
     *
     * @throws NullPointerException if the record is null
     */
    public Message {
      ProducerRecord.requirePresent(record);
    }

    @Override
    public List<ProducerRecord<K, V>> records() {
      return List.of(record);
    }

    @Override
    public <Q> Message<K, V, Q> withPassThrough(@Nullable Q value) {
      return new Message<>(record, value);
    }
  }

  /**
   * An envelope with any number of records, whose result is a {@link MultiResult}.
   *
   * @param records the records to write, possibly none
   * @param passThrough the value that is handed back with the result
   */
  public record MultiMessage<K, V, P>(List<ProducerRecord<K, V>> records, @Nullable P passThrough)
      implements Envelope<K, V, P> {
    /**
     * Creates an envelope with a copy of the list.
     *
     * @throws NullPointerException if a record is null
     */
    public MultiMessage {
      records = ProducerRecord.copyOfAll(records);
    }
  }

  /**
   * An envelope without records, whose result is a {@link PassThroughResult}.
   *
   * @param passThrough the value that is handed back with the result
   */
  public record PassThroughMessage<K, V, P>(@Nullable P passThrough) implements Envelope<K, V, P> {
    @Override
    public List<ProducerRecord<K, V>> records() {
      return List.of();
    }

    @Override
    public <Q> PassThroughMessage<K, V, Q> withPassThrough(@Nullable Q value) {
      return new PassThroughMessage<>(value);
    }
  }

  /**
   * An output element of {@link Producer#flexiFlow}, emitted once all records of its envelope are
   * acknowledged.
   *
   * @param <P> type of the value that is passed through
   */
  public sealed interface Results<K, V, P> {
    /** Returns the envelope's pass-through value, or null if it had none. */
    @Nullable P passThrough();
  }

  /**
   * The result of a message with one record, emitted once the record is acknowledged.
   *
   * @param metadata where the record was written
   * @param message the original record and pass-through value
   */
  public record Result<K, V, P>(RecordMetadata metadata, ProducerMessage<K, V, P> message)
      implements Results<K, V, P> {
    /** Returns the original message's pass-through value, or null if it had none. */
    @Override
    public @Nullable P passThrough() {
      return message.passThrough();
    }

    /** Returns the record's offset, or -1 with {@code acks = 0}. */
    public long offset() {
      return metadata.offset();
    }
  }

  /**
   * The result of a {@link MultiMessage}.
   *
   * @param parts one part for each record, in the order of the records
   * @param passThrough the envelope's pass-through value
   */
  public record MultiResult<K, V, P>(List<MultiResultPart<K, V>> parts, @Nullable P passThrough)
      implements Results<K, V, P> {
    /** Returns {@link #parts}, under the name that Alpakka Kafka has for Java. */
    public List<MultiResultPart<K, V>> getParts() {
      return parts;
    }
  }

  /**
   * One acknowledged record of a {@link MultiResult}.
   *
   * @param metadata where the record was written
   * @param record the original record
   */
  public record MultiResultPart<K, V>(RecordMetadata metadata, ProducerRecord<K, V> record) {}

  /**
   * The result of a {@link PassThroughMessage}, emitted after the results of all earlier envelopes.
   *
   * @param passThrough the envelope's pass-through value
   */
  public record PassThroughResult<K, V, P>(@Nullable P passThrough) implements Results<K, V, P> {}
}
