package io.tidemark.machines.internal.core.idempotency;

import io.tidemark.common.Header;
import io.tidemark.internal.format.FieldReader;
import io.tidemark.internal.format.FieldWriter;
import io.tidemark.internal.format.KeepFromHeader;
import io.tidemark.internal.format.StreamLinkHeader;
import io.tidemark.internal.record.encoding.NewerFormatException;
import io.tidemark.machines.internal.core.model.MachineCall;
import io.tidemark.machines.internal.core.model.MachineRecords;
import io.tidemark.machines.internal.core.model.Payload;
import java.nio.ByteBuffer;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The log record that remembers a command with an idempotency key. It contains the reply, to answer
 * retries, and the command, to detect a key that is reused for a different command.
 *
 * @param qualifiedKey the state machine's ID and the idempotency key, separated by a zero byte
 * @param usedAtMs when the command ran, on the partition's {@code MonotonicClusterTime}, a clock
 *     that counts elapsed milliseconds across failovers. The key's expiry is computed from it
 * @param digest a hash of the command if the command itself is omitted; otherwise 0
 * @param command the serialized command, or null if it was too large to be stored together with its
 *     events
 */
public record IdempotencyKeyRecord(
    ByteBuffer qualifiedKey,
    long usedAtMs,
    ByteBuffer reply,
    long digest,
    @Nullable Payload command) {
  public static final char KIND = 'i';

  /**
   * The record key that all these records share, without superseding each other. Compaction thus
   * needs no memory per idempotency key, and one tombstone with a {@link KeepFromHeader} removes
   * many records.
   */
  static final ByteBuffer KEY = MachineRecords.key(KIND, "", "").asReadOnlyBuffer();

  static final List<Header> HEADERS = new StreamLinkHeader(-1, 0).headers(0);
  private static final int VERSION = 1;

  /**
   * Joins the state machine's ID and the idempotency key with a zero byte, which no ID contains.
   * Returns null for a request without an idempotency key.
   */
  public static @Nullable ByteBuffer qualifiedKeyOf(MachineCall request) {
    return request.key().isEmpty() ? null : MachineRecords.key(request.id() + "\0" + request.key());
  }

  /** Returns a smaller record that holds a hash of the command instead of the command itself. */
  IdempotencyKeyRecord withDigestOnly() {
    if (command == null) {
      throw new IllegalStateException("the record already holds only a digest");
    }
    return new IdempotencyKeyRecord(qualifiedKey, usedAtMs, reply, digestOf(command), null);
  }

  /** Returns whether the stored command is byte for byte the same as the given command. */
  boolean hasIdenticalCommand(Payload other) {
    return command == null ? digest == digestOf(other) : command.equals(other);
  }

  private static long digestOf(Payload command) {
    try {
      MessageDigest sha = MessageDigest.getInstance("SHA-256");
      sha.update(command.writeAsLastField(new FieldWriter()));
      return ByteBuffer.wrap(sha.digest()).getLong();
    } catch (NoSuchAlgorithmException e) {
      throw new IllegalStateException("each JVM has SHA-256", e);
    }
  }

  ByteBuffer encode() {
    FieldWriter out =
        new FieldWriter()
            .writeVarlong(VERSION)
            .writeBytes(qualifiedKey)
            .writeVarlong(usedAtMs)
            .writeBytes(reply)
            .writeVarlong(digest);
    return command == null ? out.toBuffer() : command.writeAsLastField(out);
  }

  /** Decodes a record. The result shares its bytes with {@code value}. */
  public static IdempotencyKeyRecord read(ByteBuffer value) {
    FieldReader in = new FieldReader(value);
    NewerFormatException.checkVersion("idempotency key", (int) in.readVarlong(), VERSION);
    return new IdempotencyKeyRecord(
        in.readBytes(),
        in.readVarlong(),
        in.readBytes(),
        in.readVarlong(),
        in.remainingBytes().hasRemaining() ? Payload.read(in) : null);
  }
}
