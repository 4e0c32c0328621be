package io.tidemark.machine.internal.core.messaging;

import java.util.Map;

/**
 * The backlog of messages between state machines that one partition replica reports for metrics and
 * the status command.
 *
 * @param pending sent and committed, but not acknowledged
 * @param parked received messages whose handler has failed, and the messages queued behind them
 *     (E6)
 * @param oldestPendingMs the age of the oldest pending one; 0 without one, and on a follower
 * @param waiting by receiving type: why it has accepted nothing for 5 s; only a leader knows that
 */
public record MessagesStatus(
    long pending, long parked, long oldestPendingMs, Map<String, String> waiting) {
  public static final MessagesStatus NONE = new MessagesStatus(0, 0, 0, Map.of());
}
