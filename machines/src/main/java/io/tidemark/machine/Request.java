package io.tidemark.machine;

/**
 * A {@link Command} or a {@link ExternalCall}, whose result a machine can get with {@link
 * MachineType#onResult}. Implement one of those two.
 *
 * @param <R> type of the result
 */
public interface Request<R> {}
