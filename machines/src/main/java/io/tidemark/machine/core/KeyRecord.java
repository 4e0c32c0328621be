package io.tidemark.machine.core;

import io.tidemark.protocol.Parts;
import io.tidemark.record.NewerVersionException;
import io.tidemark.stream.FieldReader;
import io.tidemark.stream.FieldWriter;
import java.nio.ByteBuffer;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;

/**
 * The use of an idempotency key, as it is in the log.
 *
 * @param usedMs on the partition's {@code Stopwatch}
 * @param digest of the command's bytes
 * @param command null if it did not fit beside its events
 */
record KeyRecord(long usedMs, long digest, ByteBuffer reply, Payload command) {
  static final char KIND = 'i';
  private static final int VERSION = 1;

  static long digestOf(Payload command) {
    try {
      MessageDigest sha = MessageDigest.getInstance("SHA-256");
      sha.update(command.end(new FieldWriter()));
      return ByteBuffer.wrap(sha.digest()).getLong();
    } catch (NoSuchAlgorithmException e) {
      throw new IllegalStateException("each JVM has SHA-256", e);
    }
  }

  ByteBuffer value() {
    FieldWriter out = new FieldWriter().number(VERSION).number(usedMs).number(digest).bytes(reply);
    return command == null ? out.toBuffer() : command.end(out);
  }

  /** The command is a view of the value. */
  static KeyRecord read(ByteBuffer value) {
    FieldReader in = new FieldReader(value);
    NewerVersionException.check("idempotency key", (int) in.number(), VERSION);
    return new KeyRecord(
        in.number(),
        in.number(),
        Parts.copyOf(in.bytes()),
        in.rest().hasRemaining() ? Payload.read(in) : null);
  }
}
