package io.tidemark.internal.cli.demo;

/**
 * The checks at the end of {@code demo --diverge}.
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
