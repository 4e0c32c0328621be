package io.tidemark.internal.kafka;

import java.nio.ByteBuffer;
import org.apache.kafka.common.errors.InvalidRequestException;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ByteBufferAccessor;
import org.apache.kafka.common.requests.AbstractRequest;
import org.apache.kafka.common.requests.RequestContext;
import org.apache.kafka.common.requests.RequestHeader;

/**
 * Parses a Kafka request, and rejects it if it has too many bytes or fields.
 *
 * <p>Two bytes on the wire can become several Java objects, so a small malicious request could
 * exhaust the heap. Kafka's generated parsers therefore read through this class, which counts the
 * fields as they are read. The count also gives an estimate of the request's heap usage, with which
 * {@link KafkaRequestMemoryLimiter} limits the total for all requests.
 */
final class BoundedRequestParser extends ByteBufferAccessor {
  private static final int MAX_HEADER_BYTES = 64 << 10;
  private static final int MAX_BYTES_WITHOUT_RECORDS = 2 << 20;

  /**
   * The limit on integer and length fields. It is high enough for a request that names every
   * partition of the largest supported cluster.
   */
  private static final int MAX_FIELDS = 200_000;

  /** The estimated heap per field, including its processing and its part of the response. */
  private static final int HEAP_BYTES_PER_FIELD = 256;

  /** A lower estimate for Fetch and Produce, which have several fields per partition. */
  private static final int HEAP_BYTES_PER_PARTITION_FIELD = 96;

  /**
   * A request that is ready to be dispatched to its handler.
   *
   * @param heapBytes the estimated heap needed to process the request, excluding its receive buffer
   */
  record ParsedRequest(RequestContext context, AbstractRequest request, long heapBytes) {}

  private int fieldCount;

  private BoundedRequestParser(ByteBuffer payload) {
    super(payload);
  }

  /**
   * Parses a request's header, and leaves the buffer positioned at the body.
   *
   * @throws InvalidRequestException if the header is malformed, or the request is too large for its
   *     API
   */
  static RequestHeader parseHeader(ByteBuffer payload) {
    int requestBytes = payload.limit();
    RequestHeader header =
        RequestHeader.parse(payload.limit(Math.min(requestBytes, MAX_HEADER_BYTES)));
    payload.limit(requestBytes);
    // SyncGroup may be large, too, because some assignors list every topic for every member.
    if (header.apiKey() != ApiKeys.PRODUCE
        && header.apiKey() != ApiKeys.SYNC_GROUP
        && requestBytes > MAX_BYTES_WITHOUT_RECORDS) {
      throw new InvalidRequestException(
          "%s has %s bytes; allowed: %s"
              .formatted(header.apiKey(), requestBytes, MAX_BYTES_WITHOUT_RECORDS));
    }
    return header;
  }

  /**
   * Parses the body that follows the header, removes duplicate entries, and estimates the request's
   * heap usage.
   */
  static ParsedRequest parseBody(RequestContext context, ByteBuffer payload) {
    RequestHeader header = context.header;
    // The body of an unsupported version is not parsed. Kafka's request context throws, except for
    // ApiVersions, whose error response lets the client choose a supported version.
    if (!header.isApiVersionSupported()) {
      return new ParsedRequest(context, context.parseRequest(ByteBuffer.allocate(0)).request, 0);
    }
    BoundedRequestParser reader = new BoundedRequestParser(payload);
    AbstractRequest request =
        AbstractRequest.parseRequest(header.apiKey(), header.apiVersion(), reader).request;
    RequestDeduplicator.removeDuplicates(request.data());
    boolean hasRecords = header.apiKey() == ApiKeys.PRODUCE;
    long bytesPerField =
        hasRecords || header.apiKey() == ApiKeys.FETCH
            ? HEAP_BYTES_PER_PARTITION_FIELD
            : HEAP_BYTES_PER_FIELD;
    // Parsing copies the contents of the buffer, except for produced records.
    return new ParsedRequest(
        context, request, bytesPerField * reader.fieldCount + (hasRecords ? 0 : payload.limit()));
  }

  /**
   * Returns the number of unread bytes, capped at 2 MiB. Kafka's parsers compare a list's declared
   * length with this value before they allocate the list, so capping the value prevents huge
   * allocations.
   */
  @Override
  public int remaining() {
    return Math.min(super.remaining(), MAX_BYTES_WITHOUT_RECORDS);
  }

  @Override
  public short readShort() {
    countField();
    return super.readShort();
  }

  @Override
  public int readInt() {
    countField();
    return super.readInt();
  }

  @Override
  public int readUnsignedVarint() {
    countField();
    return super.readUnsignedVarint();
  }

  private void countField() {
    if (++fieldCount > MAX_FIELDS) {
      throw new InvalidRequestException("the request has more than " + MAX_FIELDS + " fields");
    }
  }
}
