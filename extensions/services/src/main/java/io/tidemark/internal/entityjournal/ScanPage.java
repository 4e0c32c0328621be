package io.tidemark.internal.entityjournal;

import io.tidemark.common.ErrorCode;
import io.tidemark.common.JournalException;
import io.tidemark.internal.format.FieldReader;
import io.tidemark.internal.format.FieldWriter;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A replica's response to a {@link ScanRequest}, with which a query such as {@code eventsByTag}
 * reads one partition of the replicated journal page by page. It contains the matching records and
 * the position at which the next request continues.
 *
 * @param diverges true if the query has read records that this log does not contain, for example
 *     because the log was since restored from a backup
 * @param isCut true if a size limit has ended the page early, so that more records may be available
 *     at once
 * @param next the position for the next request or, if {@code diverges} is true, the position up to
 *     which the query's history and this log agree
 * @param end the end of the committed records that the replica has indexed so far
 * @param lastEntry the offset of the last record of any entity before {@code end}, or −1 if there
 *     is none
 * @param lastPurge the offset of the last purge (complete erasure of an entity) before {@code end},
 *     or −1 if there is none
 * @param cleanedTo how far log compaction has come: a record may have been removed because a newer
 *     record below this offset supersedes it
 */
public record ScanPage(
    boolean diverges,
    boolean isCut,
    LogPosition next,
    LogPosition end,
    long lastEntry,
    long lastPurge,
    long cleanedTo,
    List<ScannedRecord> entries) {

  /**
   * Creates the response to a query that has read records that this log does not contain.
   *
   * @param commonEnd the position up to which the query's history and this log agree
   */
  public static ScanPage diverging(LogPosition commonEnd, LogPosition end) {
    return new ScanPage(
        /* diverges= */ true,
        /* isCut= */ false,
        commonEnd,
        end,
        /* lastEntry= */ -1,
        /* lastPurge= */ -1,
        /* cleanedTo= */ 0,
        List.of());
  }

  public ByteBuffer encode() {
    FieldWriter out =
        new FieldWriter()
            .writeVarlong(ErrorCode.NONE.code())
            .writeVarlong(diverges ? 1 : 0)
            .writeVarlong(isCut ? 1 : 0);
    end.write(next.write(out))
        .writeVarlong(lastEntry)
        .writeVarlong(lastPurge)
        .writeVarlong(cleanedTo);
    out.writeList(entries, ScannedRecord::write);
    // The hints follow all entries, because an entry has no length behind which to add a field.
    if (entries.stream().anyMatch(it -> it.snapshotHint() != null)) {
      for (ScannedRecord entry : entries) {
        SnapshotHint hint = entry.snapshotHint();
        out.writeVarlong(hint == null ? 0 : 1);
        if (hint != null) {
          hint.write(out);
        }
      }
    }
    return out.toBuffer();
  }

  /** Returns a copy with other entries, which ends before a position if one is given. */
  public ScanPage withEntries(List<ScannedRecord> newEntries, @Nullable LogPosition cutAt) {
    return new ScanPage(
        diverges,
        isCut || cutAt != null,
        cutAt == null ? next : cutAt,
        end,
        lastEntry,
        lastPurge,
        cleanedTo,
        newEntries);
  }

  /**
   * Decodes a replica's response.
   *
   * @throws JournalException if the response is an error
   */
  public static ScanPage decode(ByteBuffer bytes) {
    FieldReader in = new FieldReader(bytes);
    ErrorCode error = ErrorCode.of((short) in.readVarlong());
    if (error != ErrorCode.NONE) {
      throw new JournalException(error, in.readString());
    }
    return new ScanPage(
        in.readVarlong() == 1,
        in.readVarlong() == 1,
        LogPosition.read(in),
        LogPosition.read(in),
        in.readVarlong(),
        in.readVarlong(),
        in.readVarlong(),
        readEntries(in));
  }

  private static List<ScannedRecord> readEntries(FieldReader in) {
    List<ScannedRecord> entries = in.readList(ScannedRecord::read);
    if (!in.remainingBytes().hasRemaining()) {
      return entries;
    }
    List<ScannedRecord> withHints = new ArrayList<>(entries.size());
    for (ScannedRecord entry : entries) {
      withHints.add(in.readVarlong() == 1 ? entry.with(SnapshotHint.read(in)) : entry);
    }
    return withHints;
  }
}
