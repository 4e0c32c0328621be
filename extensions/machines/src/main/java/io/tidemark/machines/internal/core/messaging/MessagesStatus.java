package io.tidemark.machines.internal.core.messaging;

import java.util.Map;

/**
 * The backlog of messages between state machines that one partition replica reports for metrics and
 * the status command.
 *
 * @param pending the number of outgoing messages that are committed here, but that their receivers
 *     have not acknowledged
 * @param parked the number of received messages that wait for a retry because their handler has
 *     failed, including the messages queued behind them (E6)
 * @param oldestPendingMs the age of the oldest unacknowledged message; 0 if there is none, and on a
 *     follower
 * @param waiting the reason for the delay, for each receiving state machine type that has accepted
 *     no message for 5 seconds. Only a leader reports this
 */
public record MessagesStatus(
    long pending, long parked, long oldestPendingMs, Map<String, String> waiting) {
  public static final MessagesStatus NONE =
      new MessagesStatus(/* pending= */ 0, /* parked= */ 0, /* oldestPendingMs= */ 0, Map.of());
}
