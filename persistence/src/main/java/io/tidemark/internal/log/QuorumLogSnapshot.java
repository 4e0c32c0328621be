package io.tidemark.internal.log;

import io.tidemark.internal.format.Voter;
import io.tidemark.internal.record.encoding.ExtensibleFields;
import java.nio.ByteBuffer;
import java.util.List;

/**
 * A snapshot of the controller quorum's metadata log, which stands in for all records below an
 * offset (KIP-630). It allows these records to be deleted, and is sent to members that have fallen
 * behind the start of the log.
 *
 * @param endOffset the content covers all records below this offset
 * @param epoch the leader epoch of the last record that it covers
 * @param voters the voters according to these records
 * @param content the state that was built from the records, as record batches; must never be
 *     written to
 */
public record QuorumLogSnapshot(long endOffset, int epoch, List<Voter> voters, ByteBuffer content) {
  public static final QuorumLogSnapshot NONE =
      new QuorumLogSnapshot(0, -1, List.of(), ByteBuffer.allocate(0));

  public QuorumLogSnapshot {
    voters = List.copyOf(voters);
  }

  int sizeInBytes() {
    return 4 + 8 + 4 + VoterCodec.sizeOf(voters) + 4 + content.remaining();
  }

  void put(ByteBuffer out) {
    ExtensibleFields.write(
        out,
        this,
        (fields, snapshot) -> {
          fields.putLong(snapshot.endOffset).putInt(snapshot.epoch);
          VoterCodec.putVoters(fields, snapshot.voters);
          fields.putInt(snapshot.content.remaining()).put(snapshot.content.duplicate());
        });
  }

  /** Decodes a snapshot, whose content shares the buffer's bytes. */
  static QuorumLogSnapshot get(ByteBuffer in) {
    return ExtensibleFields.read(
        in,
        fields ->
            new QuorumLogSnapshot(
                fields.getLong(),
                fields.getInt(),
                VoterCodec.getVoters(fields),
                getContent(fields)));
  }

  private static ByteBuffer getContent(ByteBuffer in) {
    int size = in.getInt();
    if (size < 0 || size > in.remaining()) {
      throw new IllegalArgumentException("log snapshot: content of " + size + " bytes");
    }
    ByteBuffer content = in.slice(in.position(), size);
    in.position(in.position() + size);
    return content;
  }

  @Override
  public String toString() {
    return "snapshot up to offset %s of epoch %s, %s bytes"
        .formatted(endOffset, epoch, content.remaining());
  }
}
