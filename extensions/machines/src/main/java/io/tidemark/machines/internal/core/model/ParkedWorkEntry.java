package io.tidemark.machines.internal.core.model;

import io.tidemark.internal.format.FieldReader;
import io.tidemark.internal.format.FieldWriter;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;

/**
 * Describes one parked timer to an operator. A timer whose command fails has no client to report
 * to, so it is parked: it is kept until a retry succeeds or an operator discards it (M19).
 *
 * @param id the ID of the state machine that owns the timer
 * @param key the timer's key
 * @param command the name that identifies the class of the failing command in the log
 * @param attempts how often the current leader has tried the command
 */
public record ParkedWorkEntry(String id, String key, String command, long attempts, String reason) {
  /** Encodes as many of the first entries as fit into half of {@code maxBytes}. */
  public static Payload encode(List<ParkedWorkEntry> parkedWork, int maxBytes) {
    List<ByteBuffer> entries = new ArrayList<>();
    int remainingBytes = maxBytes / 2;
    for (ParkedWorkEntry work : parkedWork) {
      FieldWriter out =
          new FieldWriter().writeString(work.id).writeString(work.key).writeString(work.command);
      ByteBuffer entry = out.writeVarlong(work.attempts).writeString(work.reason).toBuffer();
      remainingBytes -= entry.remaining();
      if (remainingBytes < 0) {
        break;
      }
      entries.add(entry);
    }
    return new Payload(
        "", new FieldWriter().writeList(entries, FieldWriter::writeBytes).toBuffer());
  }

  /**
   * Decodes a list of entries. Each entry is prefixed with its length, so that a later release can
   * add fields.
   */
  public static List<ParkedWorkEntry> decode(Payload payload) {
    return new FieldReader(payload.bytes())
        .readList(
            outer -> {
              FieldReader in = new FieldReader(outer.readBytes());
              return new ParkedWorkEntry(
                  in.readString(),
                  in.readString(),
                  in.readString(),
                  in.readVarlong(),
                  in.readString());
            });
  }
}
