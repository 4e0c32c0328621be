package io.tidemark.internal.record.decompression;

/** A batch's records are larger after decompression than the reader allows. */
public final class DecompressionLimitException extends InvalidPayloadException {
  private static final long serialVersionUID = 1L;

  DecompressionLimitException(int compressedBytes, int maxBytes) {
    super(
        "%s compressed bytes decompress to more than the limit of %s"
            .formatted(compressedBytes, maxBytes));
  }
}
