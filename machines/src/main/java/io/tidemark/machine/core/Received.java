package io.tidemark.machine.core;

/**
 * A message at its receiver.
 *
 * @param type of the sending machine
 * @param asker see {@link Result#askerOf}
 */
public record Received(String type, long asker, Envelope envelope) {}
