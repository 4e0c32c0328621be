/**
 * Loads for replicated state machines, and the check of their histories. Start with {@code
 * LinearizabilityLoad}.
 */
package io.tidemark.bench.machines;
