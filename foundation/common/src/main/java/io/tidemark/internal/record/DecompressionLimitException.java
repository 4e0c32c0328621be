package io.tidemark.internal.record;

/** A batch's records are larger after decompression than the reader allows. */
final class DecompressionLimitException extends CorruptRecordException {
  private static final long serialVersionUID = 1L;

  DecompressionLimitException(int compressedBytes, int maxBytes) {
    super(
        "%s compressed bytes decompress to more than the limit of %s"
            .formatted(compressedBytes, maxBytes));
  }
}
