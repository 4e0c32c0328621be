/**
 * Names the invariants that a node checks in production, and reports their violation. Stopping one
 * replica is better than acknowledging a wrong result.
 *
 * <p>The checks are next to the code that they watch, mostly in classes whose names end in {@code
 * Invariants}.
 */
package io.tidemark.internal.invariant;
