package io.tidemark.simulation.model;

import io.tidemark.client.ProducerRecord;
import io.tidemark.common.Header;
import io.tidemark.internal.format.KeepFromHeader;
import io.tidemark.internal.record.Record;
import io.tidemark.internal.record.RecordBatch;
import io.tidemark.internal.record.TransactionMarker;
import io.tidemark.simulation.engine.SeededRandom;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * Generates keys and tombstones for the simulator's compacted topics, and computes which records
 * compaction must keep. That computation shares no code with the real log cleaner, so it can serve
 * as an independent reference.
 */
public final class CompactedTopicModel {
  private static final int KEYS = 12;
  private static final String VALUE = "value";

  private CompactedTopicModel() {}

  /**
   * Gives a record one of a few keys. A quarter become tombstones, with their value in a header,
   * and an eighth replace only some older records of their key.
   */
  public static ProducerRecord<ByteBuffer, ByteBuffer> keyed(
      ProducerRecord<ByteBuffer, ByteBuffer> plain) {
    SeededRandom random = new SeededRandom(plain.value().hashCode());
    ByteBuffer key = ByteBuffer.wrap(new byte[] {(byte) random.below(KEYS)});
    int kind = random.below(8);
    List<Header> headers =
        switch (kind) {
          case 0, 1 -> List.of(new Header(VALUE, plain.value()));
          case 2 -> List.of(KeepFromHeader.header(random.below(60)));
          case 3 -> List.of(KeepFromHeader.NO_LAG);
          default -> List.of();
        };
    return new ProducerRecord<>(
        plain.topic(),
        plain.partition(),
        plain.timestamp(),
        key,
        kind < 2 ? null : plain.value(),
        headers);
  }

  public static ByteBuffer valueOf(Record record) {
    return record.value() == null ? record.headers().get(0).value() : record.value();
  }

  /**
   * Returns the offsets of the committed values that no committed record replaces or deletes,
   * newest first.
   */
  public static List<Long> liveOffsets(List<RecordBatch> batches, long start) {
    List<Long> live = new ArrayList<>();
    Map<Long, Boolean> commits = new HashMap<>();
    Map<ByteBuffer, Long> replacedBelow = new HashMap<>();
    for (int i = batches.size() - 1; i >= 0; i--) {
      RecordBatch batch = batches.get(i);
      if (batch.isControl()) {
        commits.put(batch.producerId(), TransactionMarker.of(batch).commit());
      } else if (!batch.isTransactional() || commits.getOrDefault(batch.producerId(), false)) {
        List<Record> records = batch.records();
        for (int j = records.size() - 1; j >= 0 && records.get(j).offset() >= start; j--) {
          if (isLive(records.get(j), replacedBelow)) {
            live.add(records.get(j).offset());
          }
        }
      }
    }
    return live;
  }

  private static boolean isLive(Record record, Map<ByteBuffer, Long> replacedBelow) {
    if (record.key() == null) {
      return true;
    }
    boolean live =
        record.offset() >= replacedBelow.getOrDefault(record.key(), 0L) && record.value() != null;
    long replaces = record.offset();
    for (Header header : record.headers()) {
      if (header.key().equals(KeepFromHeader.KEEP_ALL)) {
        replaces = 0;
      } else if (header.key().equals(KeepFromHeader.NAME)) {
        ByteBuffer keepFrom = header.value();
        replaces = keepFrom == null ? 0 : Math.min(replaces, keepFrom.getLong(keepFrom.position()));
      }
    }
    replacedBelow.merge(record.key(), replaces, Math::max);
    return live;
  }
}
