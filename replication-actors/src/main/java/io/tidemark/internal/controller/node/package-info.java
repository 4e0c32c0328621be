/**
 * The lifecycle of nodes as the controller sees it: registration, heartbeats, fencing, draining and
 * controlled shutdown. It determines which brokers may lead partitions. Start with {@code
 * BrokerRegistration} and {@code BrokerLiveness}.
 */
package io.tidemark.internal.controller.node;
