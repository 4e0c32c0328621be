package io.tidemark.machine.core;

/**
 * A message at its receiver.
 *
 * @param type of the sending machine
 */
public record Received(String type, Envelope envelope) {}
