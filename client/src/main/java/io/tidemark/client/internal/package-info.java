/**
 * The parts that the client's actors share: transports, retries, look-ups and memory limits. They
 * are not API, and the protocol's decisions are in {@code client.core}. Start with {@code
 * BrokerTransport} and {@code RequestRetrier}.
 */
package io.tidemark.client.internal;
