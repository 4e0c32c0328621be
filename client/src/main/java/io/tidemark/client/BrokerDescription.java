package io.tidemark.client;

/**
 * A registered broker.
 *
 * @param address {@code host:port} by which this client reaches it
 * @param fenced whether it counts as dead
 */
public record BrokerDescription(int id, String address, boolean fenced) {}
