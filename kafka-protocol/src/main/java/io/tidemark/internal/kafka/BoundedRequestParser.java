package io.tidemark.internal.kafka;

import java.nio.ByteBuffer;
import org.apache.kafka.common.errors.InvalidRequestException;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ByteBufferAccessor;
import org.apache.kafka.common.requests.AbstractRequest;
import org.apache.kafka.common.requests.RequestContext;
import org.apache.kafka.common.requests.RequestHeader;

/** Parses a request within limits, because two bytes of it can become several objects. */
final class BoundedRequestParser extends ByteBufferAccessor {
  private static final int MAX_HEADER_BYTES = 64 << 10;
  private static final int MAX_BYTES_WITHOUT_RECORDS = 2 << 20;

  /** Numbers and lengths: enough for a request that names each partition of the largest cluster. */
  private static final int MAX_FIELDS = 200_000;

  /** With its step, and its part of the answer. */
  private static final int FIELD_BYTES = 256;

  /** Fetches and writes have several fields for each partition. */
  private static final int PARTITION_FIELD_BYTES = 96;

  /**
   * @param heapBytes about what the work on it holds, besides its bytes
   */
  record Parsed(RequestContext context, AbstractRequest request, long heapBytes) {}

  private int fields;

  private BoundedRequestParser(ByteBuffer payload) {
    super(payload);
  }

  static RequestHeader header(ByteBuffer payload) {
    int end = payload.limit();
    RequestHeader header = RequestHeader.parse(payload.limit(Math.min(end, MAX_HEADER_BYTES)));
    payload.limit(end);
    // Some assignors name each topic for each member.
    if (header.apiKey() != ApiKeys.PRODUCE
        && header.apiKey() != ApiKeys.SYNC_GROUP
        && end > MAX_BYTES_WITHOUT_RECORDS) {
      throw new InvalidRequestException(
          "%s has %s bytes; allowed: %s"
              .formatted(header.apiKey(), end, MAX_BYTES_WITHOUT_RECORDS));
    }
    return header;
  }

  static Parsed body(RequestContext context, ByteBuffer payload) {
    RequestHeader header = context.header;
    // The context answers an unknown version of ApiVersions, and rejects that of other APIs.
    if (!header.isApiVersionSupported()) {
      return new Parsed(context, context.parseRequest(ByteBuffer.allocate(0)).request, 0);
    }
    BoundedRequestParser reader = new BoundedRequestParser(payload);
    AbstractRequest request =
        AbstractRequest.parseRequest(header.apiKey(), header.apiVersion(), reader).request;
    RequestDeduplicator.remove(request.data());
    boolean hasRecords = header.apiKey() == ApiKeys.PRODUCE;
    long each =
        hasRecords || header.apiKey() == ApiKeys.FETCH ? PARTITION_FIELD_BYTES : FIELD_BYTES;
    // All but records are copied.
    return new Parsed(context, request, each * reader.fields + (hasRecords ? 0 : payload.limit()));
  }

  /** Kafka's parsers compare the length of a list with it, before they allocate the list. */
  @Override
  public int remaining() {
    return Math.min(super.remaining(), MAX_BYTES_WITHOUT_RECORDS);
  }

  @Override
  public short readShort() {
    count();
    return super.readShort();
  }

  @Override
  public int readInt() {
    count();
    return super.readInt();
  }

  @Override
  public int readUnsignedVarint() {
    count();
    return super.readUnsignedVarint();
  }

  private void count() {
    if (++fields > MAX_FIELDS) {
      throw new InvalidRequestException("the request has more than " + MAX_FIELDS + " fields");
    }
  }
}
