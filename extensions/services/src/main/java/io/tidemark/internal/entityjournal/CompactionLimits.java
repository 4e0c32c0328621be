package io.tidemark.internal.entityjournal;

import io.tidemark.internal.format.FieldReader;
import io.tidemark.internal.format.FieldWriter;
import java.nio.ByteBuffer;
import java.util.Map;
import java.util.TreeMap;

/**
 * The committed compaction limits of one partition of the replicated journal. Every outbox has such
 * a limit from its first start until it is removed, so a purge uses them to find the outboxes that
 * it must wait for, including those that are not running.
 *
 * @param byReader the offset below which each reader has processed all records
 */
public record CompactionLimits(Map<String, Long> byReader) {
  public ByteBuffer encode() {
    return new FieldWriter()
        .writeList(
            byReader.entrySet(),
            (out, limit) -> out.writeString(limit.getKey()).writeVarlong(limit.getValue()))
        .toBuffer();
  }

  public static CompactionLimits decode(ByteBuffer bytes) {
    Map<String, Long> byReader = new TreeMap<>();
    new FieldReader(bytes)
        .readList(in -> Map.entry(in.readString(), in.readVarlong()))
        .forEach(limit -> byReader.put(limit.getKey(), limit.getValue()));
    return new CompactionLimits(byReader);
  }
}
