/**
 * The local storage as applications see it: its statistics, and the read journal for their own
 * persistent actors. Start at {@link io.tidemark.storage.TidemarkStorage}.
 */
@NullMarked
package io.tidemark.storage;

import org.jspecify.annotations.NullMarked;
