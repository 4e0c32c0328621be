package io.tidemark.internal.kafka;

import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.Objects;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.requests.AbstractRequest;
import org.apache.kafka.common.requests.InitProducerIdRequest;
import org.apache.kafka.common.requests.ProduceRequest;

/**
 * The number under which coordinators and partition leaders know a Kafka client's connection. They
 * take a repeated transactional request with the same number as proof that the client has read the
 * response to the first copy, and so has not abandoned the connection (T16).
 *
 * <p>Some clients, such as librdkafka with {@code socket.max.fails} above 1, also repeat a request
 * after a timeout without reconnecting. Such a copy proves nothing, so the connection gets a new
 * number, as if the client had reconnected.
 *
 * <p>Invariant: two copies of a request that are at most {@link #MAX_REMEMBERED} transactional
 * requests apart have the same number only if the second arrived after the response to the first
 * was sent.
 */
final class ConnectionNumber {
  /** Far more than the five requests that a transactional producer has in flight. */
  static final int MAX_REMEMBERED = 64;

  private static final long NOT_TRANSACTIONAL = 0;
  private static final long HASH_MULTIPLIER = 0x9E3779B97F4A7C15L;
  private static final int PRODUCER_ID_POSITION = 43;
  private static final int PRODUCER_EPOCH_POSITION = 51;
  private static final int BASE_SEQUENCE_POSITION = 53;

  /**
   * A transactional request.
   *
   * @param index counts all requests of the connection, from 0
   */
  private record Request(long index, long fingerprint) {}

  private final LongSupplier newNumbers;

  /**
   * The requests whose responses the sender of the next request may not have seen, oldest first.
   */
  private final Deque<Request> unanswered = new ArrayDeque<>();

  private long number;
  private long requestCount;

  /**
   * Numbers a new connection.
   *
   * @param newNumbers returns a higher number at each call
   */
  ConnectionNumber(LongSupplier newNumbers) {
    this.newNumbers = newNumbers;
    this.number = newNumbers.getAsLong();
  }

  /** Returns the connection number for the connection's next request. */
  long assignTo(AbstractRequest request) {
    var next = new Request(requestCount++, fingerprintOf(request));
    if (next.fingerprint() != NOT_TRANSACTIONAL) {
      if (unanswered.stream().anyMatch(it -> it.fingerprint() == next.fingerprint())) {
        number = newNumbers.getAsLong();
        unanswered.clear();
      } else if (unanswered.size() == MAX_REMEMBERED) {
        unanswered.remove();
      }
      unanswered.add(next);
    }
    return number;
  }

  /**
   * Records that a response is about to be sent.
   *
   * @param requestsInFlight how many later requests have yet to be answered
   * @param hasUnreadInput returns whether a further request has begun to arrive. It may be a copy,
   *     so the answered requests are then remembered until a later response
   */
  void handleResponse(int requestsInFlight, BooleanSupplier hasUnreadInput) {
    if (!unanswered.isEmpty() && !hasUnreadInput.getAsBoolean()) {
      unanswered.removeIf(it -> it.index() < requestCount - requestsInFlight);
    }
  }

  /**
   * Returns a value that is equal for all copies of a transactional request. For most requests the
   * type suffices, because a producer sends them one at a time, and a false match costs only a
   * retry.
   */
  private static long fingerprintOf(AbstractRequest request) {
    return switch (request.apiKey()) {
      case ADD_PARTITIONS_TO_TXN, ADD_OFFSETS_TO_TXN, TXN_OFFSET_COMMIT, END_TXN ->
          request.apiKey().id;
      // An admin client fences several producers at once.
      case INIT_PRODUCER_ID ->
          mix(1, Objects.hashCode(((InitProducerIdRequest) request).data().transactionalId()));
      case PRODUCE -> fingerprintOfBatches((ProduceRequest) request);
      default -> NOT_TRANSACTIONAL;
    };
  }

  /** Hashes each batch's partition, producer and sequence number, regardless of their order. */
  private static long fingerprintOfBatches(ProduceRequest request) {
    if (request.transactionalId() == null) {
      return NOT_TRANSACTIONAL;
    }
    long sum = 0;
    for (var topic : request.data().topicData()) {
      for (var partition : topic.partitionData()) {
        if (partition.records() instanceof MemoryRecords records
            && records.sizeInBytes() >= BASE_SEQUENCE_POSITION + Integer.BYTES) {
          ByteBuffer batch = records.buffer().slice();
          long hash = mix(mix(2, Objects.hash(topic.name(), topic.topicId())), partition.index());
          hash = mix(hash, batch.getLong(PRODUCER_ID_POSITION));
          hash = mix(hash, batch.getShort(PRODUCER_EPOCH_POSITION));
          sum += mix(hash, batch.getInt(BASE_SEQUENCE_POSITION));
        }
      }
    }
    return sum;
  }

  private static long mix(long hash, long value) {
    return Long.rotateLeft((hash * HASH_MULTIPLIER + value) * HASH_MULTIPLIER, Integer.SIZE);
  }
}
