/**
 * Delivers messages between state machines, once each and in order. {@code MessageSender} stores a
 * message together with the sender's events, and a {@code MessageChannel} resends it until the
 * receiving partition acknowledges it. {@code MessageReceiver} drops the duplicates.
 */
package io.tidemark.machine.internal.core.messaging;
