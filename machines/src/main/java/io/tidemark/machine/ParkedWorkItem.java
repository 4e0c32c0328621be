package io.tidemark.machine;

/**
 * A timer whose command has failed. See {@code ParkedWork}.
 *
 * @param key as given to {@code startTimer}; that of a call or a message names only this one
 * @param command the name under which its command is stored
 * @param attempts how often it has failed on the current leader; from 1
 * @param reason of the last failure
 */
public record ParkedWorkItem(
    String machineId, String key, String command, long attempts, String reason) {}
