package io.tidemark.internal.cli.demo;

/**
 * The outcome of {@code tidemark demo --diverge}, which makes replicas truncate their logs after a
 * leader crash. It says whether the truncation affected any record that had been acknowledged or
 * consumed.
 *
 * @param lost the acknowledged records that the final log does not have at their offsets
 * @param truncatedButConsumed the records that the consumer received and the final log lacks
 * @param ok whether the replicas are identical, nothing was lost, and the consumer received exactly
 *     the final log
 */
public record DivergenceResult(
    long acked,
    long lost,
    long consumed,
    long truncatedButConsumed,
    boolean replicasIdentical,
    boolean ok) {}
