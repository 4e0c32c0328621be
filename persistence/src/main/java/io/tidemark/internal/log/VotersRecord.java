package io.tidemark.internal.log;

import static java.util.Objects.requireNonNull;

import io.tidemark.common.Compression;
import io.tidemark.internal.format.Voter;
import io.tidemark.internal.record.Record;
import io.tidemark.internal.record.RecordBatch;
import io.tidemark.internal.record.RecordBatchBuilder;
import java.nio.ByteBuffer;
import java.util.List;

/**
 * Writes and reads the control record with which the controller quorum changes its voting members
 * (KIP-853). Each record in the metadata log lists the complete new set of voters.
 */
public final class VotersRecord {
  /** Kafka's control record type of a voter set. */
  private static final short TYPE = 6;

  private static final short VERSION = 0;

  private VotersRecord() {}

  /**
   * Creates a control batch that lists the voters. The leader sets its base offset and leader epoch
   * when it appends the batch.
   */
  public static ByteBuffer createBatch(List<Voter> voters) {
    ByteBuffer key = ByteBuffer.allocate(4).putShort(VERSION).putShort(TYPE).flip();
    ByteBuffer value = ByteBuffer.allocate(VoterCodec.sizeOf(voters));
    VoterCodec.putVoters(value, voters);
    RecordBatchBuilder builder = new RecordBatchBuilder(Compression.NONE, 128 + value.position());
    builder.append(0, key, value.flip(), List.of());
    return builder.buildControl(0, 0);
  }

  /**
   * Returns the voters in a control batch, or an empty list if it has another type of control
   * record.
   */
  public static List<Voter> read(RecordBatch batch) {
    for (Record record : batch.records()) {
      ByteBuffer key = record.key();
      if (key != null && key.remaining() == 4 && key.getShort(key.position() + 2) == TYPE) {
        ByteBuffer value = requireNonNull(record.value(), "a voters record lists the voters");
        return VoterCodec.getVoters(value.duplicate());
      }
    }
    return List.of();
  }
}
