package io.tidemark.common;

import java.nio.ByteBuffer;
import org.jspecify.annotations.Nullable;

/**
 * A named piece of metadata on a record, such as a trace ID.
 *
 * @param key the header's name, which may occur more than once in a record
 * @param value the bytes between the buffer's position and limit, or null, which is distinct from
 *     an empty value
 */
public record Header(String key, @Nullable ByteBuffer value) {}
