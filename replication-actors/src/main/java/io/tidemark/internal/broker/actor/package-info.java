/**
 * The actor that runs a node's broker, and starts its replicas and coordinators. The decisions are
 * in {@code broker}. Start with {@code BrokerActor}.
 */
package io.tidemark.internal.broker.actor;
