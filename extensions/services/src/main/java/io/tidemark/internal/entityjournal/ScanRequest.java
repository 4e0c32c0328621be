package io.tidemark.internal.entityjournal;

import io.tidemark.internal.format.FieldReader;
import io.tidemark.internal.format.FieldWriter;
import java.nio.ByteBuffer;
import java.util.stream.Stream;

/**
 * Asks a replica of the replicated journal for the next records of its partition that match a
 * filter, in log order. Queries across entities, such as {@code eventsByTag} and {@code
 * eventsBySlices}, are a series of these requests.
 *
 * @param until the offset at which the replica stops reading
 * @param maxBytes the size limit of the response, which only the first record may exceed
 * @param findsLastPurge whether the request asks for the last purge of the filter's entity instead
 *     of records
 */
public record ScanRequest(
    ScanFilter filter, LogPosition from, long until, int maxBytes, boolean findsLastPurge) {
  public ScanRequest(ScanFilter filter, LogPosition from, long until, int maxBytes) {
    this(filter, from, until, maxBytes, /* findsLastPurge= */ false);
  }

  /**
   * Creates a request that returns no records, and only checks that the position exists in the
   * replica's log.
   */
  public static ScanRequest positionCheck(LogPosition position) {
    return new ScanRequest(ScanFilter.of(), position, position.offset(), /* maxBytes= */ 0);
  }

  /**
   * Creates a request for the offset at which the entity was last purged (erased). The response has
   * no entry if the replica knows of no purge.
   */
  public static ScanRequest lastPurgeOf(StreamId id) {
    return new ScanRequest(
        ScanFilter.of(IndexKey.entity(id)),
        LogPosition.START,
        /* until= */ 0,
        /* maxBytes= */ 0,
        /* findsLastPurge= */ true);
  }

  /**
   * Returns whether an encoded query is a scan request. Only a scan request begins with a zero
   * byte, because the journal's other queries are texts, such as the key of an entity's records.
   */
  public static boolean isScan(ByteBuffer query) {
    return query.hasRemaining() && query.get(query.position()) == 0;
  }

  public ByteBuffer encode() {
    FieldWriter out = new FieldWriter().writeVarlong(0).writeList(filter.terms(), IndexKey::write);
    out.writeVarlong(filter.minSlice())
        .writeVarlong(filter.maxSlice())
        .writeVarlong(filter.needsValues() ? 1 : 0);
    from.write(out).writeVarlong(until).writeVarlong(maxBytes).writeVarlong(findsLastPurge ? 1 : 0);
    // These fields come last, where a replica that does not know them ignores them.
    if (filter.minTimestamp() != null || filter.snapshotHintRange() != null) {
      out.writeList(Stream.ofNullable(filter.minTimestamp()).toList(), FieldWriter::writeVarlong);
      out.writeList(
          Stream.ofNullable(filter.snapshotHintRange()).toList(),
          (rangeOut, range) -> rangeOut.writeVarlong(range.start()).writeVarlong(range.end()));
    }
    return out.toBuffer();
  }

  /**
   * Decodes a query for which {@link #isScan} is true.
   *
   * @throws IllegalArgumentException if the bytes are not a valid scan request
   */
  public static ScanRequest decode(ByteBuffer bytes) {
    FieldReader in = new FieldReader(bytes);
    // Skip the zero that marks the query as a scan.
    in.readVarlong();
    ScanFilter filter =
        new ScanFilter(
            in.readList(IndexKey::read),
            (int) in.readVarlong(),
            (int) in.readVarlong(),
            in.readVarlong() == 1);
    LogPosition from = LogPosition.read(in);
    long until = in.readVarlong();
    int maxBytes = (int) in.readVarlong();
    boolean findsLastPurge = in.readVarlong() == 1;
    if (in.remainingBytes().hasRemaining()) {
      for (long timestamp : in.readList(FieldReader::readVarlong)) {
        filter = filter.withMinTimestamp(timestamp);
      }
      for (QueryRange range :
          in.readList(it -> new QueryRange(it.readVarlong(), it.readVarlong()))) {
        filter = filter.withSnapshotHints().forQuery(range);
      }
    }
    return new ScanRequest(filter, from, until, maxBytes, findsLastPurge);
  }
}
