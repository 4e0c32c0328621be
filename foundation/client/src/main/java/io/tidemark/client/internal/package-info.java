/**
 * The parts that producers, consumers and readers share, such as spawning actors and the
 * coordinated shutdown. Nothing in or below this package is API. The protocol's decisions are in
 * {@code core}, and the ways to reach brokers in {@code transport}.
 */
package io.tidemark.client.internal;
