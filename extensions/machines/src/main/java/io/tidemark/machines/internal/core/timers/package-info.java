/**
 * Durable timers, and external calls, which are stored as timers without a delay. Every replica
 * indexes both in {@code MachineTimers}, so that they survive a failover. On the leader, {@code
 * TimerScheduler} fires the timers that are due and parks those that fail, and {@code
 * ExternalCallScheduler} starts the external calls.
 *
 * <p>Memory holds only a {@code TimerIndexEntry} per timer, and {@code TimerRecordReader} fetches
 * the command when it is due. The timer's tombstone commits together with the command's effects, so
 * a timer takes effect once. An external call can run more than once. {@code ExternalCallAttempts}
 * enforces its timeout and concurrency limit, and {@code FormerLeaderPoll} avoids a repetition if
 * the previous leader is still running the call.
 *
 * <p>Parked work has failed, and is kept until a retry succeeds or an operator discards it. {@code
 * ParkedWorkList} keeps the details, and {@code ParkedWorkIndex} groups the items by cause.
 */
package io.tidemark.machines.internal.core.timers;
