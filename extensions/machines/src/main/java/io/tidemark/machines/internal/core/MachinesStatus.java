package io.tidemark.machines.internal.core;

import io.tidemark.machines.internal.core.messaging.MessagesStatus;
import io.tidemark.machines.internal.core.model.ParkedWorkEntry;
import io.tidemark.machines.internal.core.timers.ExternalCallsStatus;
import io.tidemark.machines.internal.core.timers.ParkedWorkCause;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The counters and current problems that one partition replica reports about its state machines,
 * for metrics, the dashboard and the status command.
 *
 * @param machines the number of state machines that have events, excluding deleted ones
 * @param parked the number of timers, external calls and messages that have failed and wait to be
 *     retried or discarded (M19). Only a leader knows them
 * @param oldestParked the oldest of these failed items, or null if none is listed
 * @param parkedCauses the failed items, counted by the reason for their failure. The counts may add
 *     up to less than {@code parked}
 * @param commands the number of commands, including failed ones, that this replica has run as the
 *     leader since it loaded the partition
 * @param divergences how often the state that this replica computed differed from the hash or
 *     snapshot that the leader had logged (M16)
 * @param unavailable the number of state machines whose state this replica cannot compute, for
 *     example because an event handler throws (M15)
 * @param problems error descriptions by state machine ID, for up to 10 unavailable state machines
 *     and for the 10 latest other problems, such as failed snapshots
 */
public record MachinesStatus(
    String type,
    long machines,
    int inMemory,
    int timers,
    int parked,
    @Nullable ParkedWorkEntry oldestParked,
    List<ParkedWorkCause> parkedCauses,
    long commands,
    long failedCommands,
    long snapshots,
    long divergences,
    int unavailable,
    Map<String, String> problems,
    MessagesStatus messages,
    ExternalCallsStatus calls) {

  /** Returns the number of unacknowledged outgoing messages plus unfinished external calls. */
  public long pending() {
    return messages.pending() + calls.pending();
  }

  /**
   * Returns the age of the oldest unacknowledged message or unfinished external call, or 0 if there
   * is none.
   */
  public long oldestPendingMs() {
    return Math.max(messages.oldestPendingMs(), calls.oldestPendingMs());
  }
}
