package io.tidemark.machine.internal.core;

import io.tidemark.machine.internal.core.messaging.MessagesStatus;
import io.tidemark.machine.internal.core.model.ParkedWorkEntry;
import io.tidemark.machine.internal.core.timers.ExternalCallsStatus;
import io.tidemark.machine.internal.core.timers.ParkedWorkCause;
import java.util.List;
import java.util.Map;

/**
 * The counters and current problems that one partition replica reports about its state machines,
 * for metrics, the dashboard and the status command.
 *
 * @param machines those with events; an empty machine does not count
 * @param parked timers, calls and messages that have failed (M19); only a leader knows them
 * @param oldestParked null while none is listed
 * @param parkedCauses why the parked work fails; the counts may add up to less than {@code parked}
 * @param commands run here as the leader since the state was loaded, including failed ones
 * @param divergences events and snapshots that differed from this replica's own state (M16)
 * @param unavailable machines that this replica cannot serve (M15)
 * @param problems the newest faults, by machine ID; at most 20
 */
public record MachinesStatus(
    String type,
    long machines,
    int inMemory,
    int timers,
    int parked,
    ParkedWorkEntry oldestParked,
    List<ParkedWorkCause> parkedCauses,
    long commands,
    long failedCommands,
    long snapshots,
    long divergences,
    int unavailable,
    Map<String, String> problems,
    MessagesStatus messages,
    ExternalCallsStatus calls) {

  /** Messages and calls. */
  public long pending() {
    return messages.pending() + calls.pending();
  }

  public long oldestPendingMs() {
    return Math.max(messages.oldestPendingMs(), calls.oldestPendingMs());
  }
}
