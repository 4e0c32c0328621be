/**
 * Implements {@code bench features}, which finds fixed waits and growing costs outside the bulk
 * paths. {@code Rows} lists what is compared with what, and each {@code Feature} performs and
 * checks one kind of operation. {@code bench budget} counts the costs of the same operations.
 *
 * <p>To add a row, implement {@code Feature}, and list it in {@code Rows} with its peer or limit.
 */
package io.tidemark.bench.features;
