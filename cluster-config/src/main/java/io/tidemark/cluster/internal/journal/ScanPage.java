package io.tidemark.cluster.internal.journal;

import io.tidemark.common.ErrorCode;
import io.tidemark.common.JournalException;
import io.tidemark.internal.stream.FieldReader;
import io.tidemark.internal.stream.FieldWriter;
import java.nio.ByteBuffer;
import java.util.List;

/**
 * One page of matching journal records, in response to a {@link ScanRequest}, with the position at
 * which the next request continues.
 *
 * @param diverges whether the scan's position is not in this log's history
 * @param isCut whether it ends early because of its size
 * @param next where the scan continues; if it diverges, the end of the common history
 * @param end of the records that the replica has applied
 * @param lastEntry offset of the last record of any entity below that end; −1 for none
 * @param lastPurge offset of the last purge below that end; −1 for none
 * @param cleanedTo the cleaner may have removed records because of those below this offset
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

  public ByteBuffer encode() {
    FieldWriter out =
        new FieldWriter()
            .number(ErrorCode.NONE.code())
            .number(diverges ? 1 : 0)
            .number(isCut ? 1 : 0);
    end.write(next.write(out)).number(lastEntry).number(lastPurge).number(cleanedTo);
    return out.list(entries, ScannedRecord::write).toBuffer();
  }

  public static ScanPage decode(ByteBuffer bytes) {
    FieldReader in = new FieldReader(bytes);
    ErrorCode error = ErrorCode.of((short) in.number());
    if (error != ErrorCode.NONE) {
      throw new JournalException(error, in.text());
    }
    return new ScanPage(
        in.number() == 1,
        in.number() == 1,
        LogPosition.read(in),
        LogPosition.read(in),
        in.number(),
        in.number(),
        in.number(),
        in.list(ScannedRecord::read));
  }
}
