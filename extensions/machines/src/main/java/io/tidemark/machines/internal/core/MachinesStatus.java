package io.tidemark.machines.internal.core;

import io.tidemark.machines.internal.core.model.ParkedWorkEntry;
import java.util.List;
import java.util.Map;

/**
 * The counters and current problems that one partition replica reports about its state machines,
 * for metrics, the dashboard and the status command.
 *
 * @param machines the number of state machines that have events, excluding deleted ones
 * @param parked the number of timers that have failed and wait to be retried or discarded (M19).
 *     Only a leader knows them
 * @param oldestParked the oldest parked timer of each class of command, for up to 10 classes
 * @param commands the number of commands, including failed ones, that this replica has run as the
 *     leader since it loaded the partition
 * @param divergences how often the state that this replica computed differed from the hash or
 *     snapshot that the leader had logged (M16)
 * @param startedWithoutSample whether the release check had no current sample of states when this
 *     replica started, as after a crash (M27)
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
    List<ParkedWorkEntry> oldestParked,
    long commands,
    long failedCommands,
    long snapshots,
    long divergences,
    boolean startedWithoutSample,
    int unavailable,
    Map<String, String> problems) {}
