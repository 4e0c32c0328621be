/**
 * Decompresses the records of a batch, and decides which compressed payloads are valid. Start at
 * {@link io.tidemark.internal.record.decompression.PayloadFormat}.
 */
package io.tidemark.internal.record.decompression;
