/**
 * Inspects a storage directory without an actor system and without changing any file. The command
 * line's log tools use this package.
 *
 * <p>{@link io.tidemark.internal.inspect.StorageInspection} reads a directory; {@link
 * io.tidemark.internal.inspect.LogInspectionReport} is the result for one persistence ID.
 */
package io.tidemark.internal.inspect;
