package io.tidemark.internal.protocol;

import static java.util.concurrent.TimeUnit.MILLISECONDS;
import static java.util.concurrent.TimeUnit.NANOSECONDS;

import java.nio.ByteBuffer;
import java.util.function.IntToLongFunction;

/**
 * The remaining timeout of each command in a request to state machines or the replicated journal.
 * The leader does not start a command whose timeout has expired, because the reply would come too
 * late for the caller (M22). Timeouts are sent as durations, so the clocks of client and leader
 * need not agree.
 *
 * @param ageMs the time since the request was created, which is subtracted from each timeout
 * @param codes one byte per command, which encodes its timeout in milliseconds with 4 bits of
 *     exponent and 4 of mantissa, rounded down. A command has no timeout if its byte is missing or
 *     the timeout exceeds about 8 minutes
 */
public record CommandTimeouts(int ageMs, ByteBuffer codes) {
  public static final CommandTimeouts UNLIMITED = new CommandTimeouts(0, LengthPrefixedList.EMPTY);

  /** The number of values that the 4-bit mantissa can have. */
  private static final int MANTISSA_VALUES = 16;

  private static final int NO_LIMIT = 0xff;

  public CommandTimeouts {
    if (codes.remaining() > LengthPrefixedList.MAX_COUNT) {
      codes = codes.slice(codes.position(), LengthPrefixedList.MAX_COUNT);
    }
  }

  /**
   * Encodes the timeouts of a batch of commands.
   *
   * @param remainingNanos returns the remaining time of the command at an index
   */
  public static CommandTimeouts of(int count, IntToLongFunction remainingNanos) {
    byte[] codes = new byte[count];
    for (int i = 0; i < count; i++) {
      long roundedUpNanos = remainingNanos.applyAsLong(i) + MILLISECONDS.toNanos(1) - 1;
      long timeoutMs = NANOSECONDS.toMillis(Math.max(0, roundedUpNanos));
      int shift = Long.SIZE - Long.numberOfLeadingZeros(timeoutMs / (2 * MANTISSA_VALUES));
      codes[i] = (byte) Math.min(NO_LIMIT, (long) shift * MANTISSA_VALUES + (timeoutMs >> shift));
    }
    return new CommandTimeouts(0, ByteBuffer.wrap(codes));
  }

  /** Returns a copy in which each timeout is shorter by the elapsed time. */
  public CommandTimeouts minusElapsed(long elapsedNanos) {
    return new CommandTimeouts(
        (int) Math.min(Integer.MAX_VALUE, ageMs + NANOSECONDS.toMillis(elapsedNanos)), codes);
  }

  /**
   * Returns whether the command at this index has timed out, given the nanoseconds since the
   * request arrived.
   */
  public boolean hasExpired(int index, long elapsedNanos) {
    int code =
        index < codes.remaining()
            ? Byte.toUnsignedInt(codes.get(codes.position() + index))
            : NO_LIMIT;
    int shift = Math.max(0, code / MANTISSA_VALUES - 1);
    return code != NO_LIMIT
        && ageMs + NANOSECONDS.toMillis(elapsedNanos)
            >= ((code - shift * MANTISSA_VALUES) << shift);
  }
}
