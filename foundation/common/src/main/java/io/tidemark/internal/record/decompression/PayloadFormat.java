package io.tidemark.internal.record.decompression;

import java.nio.BufferUnderflowException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;

/**
 * Decompresses the payload of a batch, and rejects it unless it is valid. Decompression libraries
 * disagree about unusual and damaged input, even between their own versions. A leader that stored
 * whatever its library accepts could therefore stop consumers for good.
 *
 * <p>The rule is the same for each codec: a payload is exactly one frame, which follows the codec's
 * specification, uses only features that all of Kafka's clients read, and declares nothing that is
 * untrue. Leaders and readers apply the same checks in Java, so the result does not depend on
 * whether a node can load native libraries. No decoder is recursive, and the memory grows only with
 * the actual output.
 */
public enum PayloadFormat {
  GZIP(GzipDecoder::decode),
  SNAPPY(SnappyDecoder::decode),
  LZ4(Lz4Decoder::decode),
  ZSTD(ZstdDecoder::decode);

  /** Decodes the frame at the input's position, and leaves the position behind that frame. */
  private interface Decoder {
    /**
     * @param in little-endian, and backed by an array with {@link Output#PADDING} after the limit
     */
    void decode(ByteBuffer in, Output out);
  }

  @SuppressWarnings("ImmutableEnumChecker") // The decoders are static methods.
  private final Decoder decoder;

  PayloadFormat(Decoder decoder) {
    this.decoder = decoder;
  }

  /**
   * Decompresses the remaining bytes of a payload. Does not change its position.
   *
   * @throws DecompressionLimitException if the result would be larger than {@code maxBytes}
   * @throws InvalidPayloadException if the payload is not valid
   */
  public ByteBuffer decompress(ByteBuffer payload, int maxBytes) {
    int length = payload.remaining();
    byte[] padded = new byte[length + Output.PADDING];
    payload.get(payload.position(), padded, 0, length);
    ByteBuffer in = ByteBuffer.wrap(padded, 0, length).order(ByteOrder.LITTLE_ENDIAN);
    Output out = new Output(length, maxBytes);
    try {
      decoder.decode(in, out);
    } catch (DecompressionLimitException e) {
      throw e;
    } catch (InvalidPayloadException e) {
      throw invalid(e.getMessage());
    } catch (BufferUnderflowException | IndexOutOfBoundsException e) {
      // The decoders leave it to the JVM to notice a read outside of the payload.
      throw invalid("the frame or one of its blocks ends too early");
    }
    if (in.hasRemaining()) {
      throw invalid(
          "%s bytes follow the first frame; compress all records as one frame"
              .formatted(in.remaining()));
    }
    return out.toBuffer();
  }

  private InvalidPayloadException invalid(String reason) {
    return new InvalidPayloadException("cannot decompress as %s: %s".formatted(name(), reason));
  }
}
