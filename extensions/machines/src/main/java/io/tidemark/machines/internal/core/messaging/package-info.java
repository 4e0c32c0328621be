/**
 * Delivers messages between state machines, once each and in order. {@code MessageSender} stores a
 * message together with the sender's events, and a {@code MessageChannel} resends it until the
 * receiving partition acknowledges it. {@code MessageReceiver} drops the duplicates.
 *
 * <p>These three classes run only on leaders. So that delivery survives a failover, every replica
 * tracks the unacknowledged messages ({@code PendingMessages}), the last ID accepted from each
 * sender ({@code AcceptedMessageIds}), and the received messages whose handlers failed ({@code
 * ParkedMessages}).
 */
package io.tidemark.machines.internal.core.messaging;
