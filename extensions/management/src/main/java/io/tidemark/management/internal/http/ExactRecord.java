package io.tidemark.management.internal.http;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.tidemark.client.ConsumerRecord;
import io.tidemark.client.internal.core.consumer.CompactionGapHeader;
import io.tidemark.common.Header;
import io.tidemark.internal.protocol.TopicName;
import java.nio.ByteBuffer;
import java.util.List;

/**
 * A record as the HTTP API returns it, with its bytes unchanged. To bound a response, long parts
 * are truncated, but the sizes and {@code headerCount} always say how much is missing.
 */
record ExactRecord(
    int partition,
    long offset,
    long timeMs,
    RecordBytes key,
    RecordBytes value,
    List<ExactHeader> headers,
    int headerCount) {

  record ExactHeader(RecordBytes name, RecordBytes value) {}

  private record Limits(int keyBytes, int valueBytes, int headers, int headerBytes) {}

  private static final Limits IN_LIST = new Limits(256, 2_000, 5, 100);
  private static final Limits ALONE = new Limits(64 << 10, 64 << 10, Integer.MAX_VALUE, 1_000);

  /** Returns the short form of a record, for a list of records. */
  static ExactRecord preview(ConsumerRecord<ByteBuffer, ByteBuffer> record) {
    return of(record, IN_LIST);
  }

  /** Returns a record with all its headers, and with more of its key and value. */
  static ExactRecord details(ConsumerRecord<ByteBuffer, ByteBuffer> record) {
    return of(record, ALONE);
  }

  /** Returns the headers without the one that the client adds where compaction has left a gap. */
  static List<Header> storedHeaders(ConsumerRecord<ByteBuffer, ByteBuffer> record) {
    List<Header> headers = record.headers();
    boolean endsWithGapHeader =
        TopicName.isStateMachineTopic(record.topic())
            && !headers.isEmpty()
            && CompactionGapHeader.textIn(List.of(headers.getLast())) != null;
    return endsWithGapHeader ? headers.subList(0, headers.size() - 1) : headers;
  }

  private static ExactRecord of(ConsumerRecord<ByteBuffer, ByteBuffer> record, Limits limits) {
    List<Header> headers = storedHeaders(record);
    return new ExactRecord(
        record.partition(),
        record.offset(),
        record.timestamp(),
        RecordBytes.of(record.key(), limits.keyBytes()),
        RecordBytes.of(record.value(), limits.valueBytes()),
        headers.stream()
            .limit(limits.headers())
            .map(
                header ->
                    new ExactHeader(
                        RecordBytes.of(UTF_8.encode(header.key()), limits.headerBytes()),
                        RecordBytes.of(header.value(), limits.headerBytes())))
            .toList(),
        headers.size());
  }
}
