package io.tidemark.common;

import java.nio.ByteBuffer;
import org.jspecify.annotations.Nullable;

/**
 * A header of a record. Keys may repeat.
 *
 * @param key never null
 * @param value null when absent, which is not the same as empty
 */
public record Header(String key, @Nullable ByteBuffer value) {}
