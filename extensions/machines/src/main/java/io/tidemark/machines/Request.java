package io.tidemark.machines;

/**
 * The common supertype of {@link Command} and {@link ExternalCall}, whose results a state machine
 * can handle with {@link MachineType#onResult}. Implement one of those two interfaces rather than
 * this one.
 *
 * @param <R> the type of the result
 */
public interface Request<R> {}
