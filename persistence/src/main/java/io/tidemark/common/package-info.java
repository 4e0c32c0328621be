/**
 * Values that applications, the protocol and the storage share. All exceptions of the API extend
 * {@link io.tidemark.common.TidemarkException}.
 */
@NullMarked
package io.tidemark.common;

import org.jspecify.annotations.NullMarked;
