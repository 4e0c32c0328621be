/**
 * A node's broker as a pure core: it registers with the controller, follows the metadata, and gives
 * each replica its role. Its actor is in {@code broker.actor}. Start with {@code BrokerCore}.
 */
package io.tidemark.internal.broker;
