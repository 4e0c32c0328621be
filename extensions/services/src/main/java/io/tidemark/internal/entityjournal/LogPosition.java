package io.tidemark.internal.entityjournal;

import io.tidemark.internal.format.FieldReader;
import io.tidemark.internal.format.FieldWriter;

/**
 * The position at which a query continues reading a partition of the replicated journal.
 *
 * <p>An offset alone is ambiguous, because it may refer to other records after a restore from a
 * backup. The position therefore includes the topic and the preceding record's leader epoch, which
 * lets a replica detect that the reader has seen a different history.
 *
 * @param journal a hash of the ID of the journal's topic, or 0 if unknown
 * @param offset the offset of the next record to read
 * @param epoch the leader epoch of the record before {@code offset}, or −1 if unknown
 */
public record LogPosition(int journal, long offset, int epoch) {
  public static final LogPosition START =
      new LogPosition(/* journal= */ 0, /* offset= */ 0, /* epoch= */ -1);

  FieldWriter write(FieldWriter out) {
    return out.writeVarlong(journal).writeVarlong(offset).writeVarlong(epoch);
  }

  static LogPosition read(FieldReader in) {
    return new LogPosition((int) in.readVarlong(), in.readVarlong(), (int) in.readVarlong());
  }
}
