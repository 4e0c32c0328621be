/**
 * Durable timers. Every replica indexes them in {@code MachineTimers}, so that they survive a
 * failover. On the leader, {@code TimerScheduler} fires the timers that are due and parks those
 * that fail.
 *
 * <p>Memory holds only a {@code TimerIndexEntry} per timer, and {@code TimerRecordReader} fetches
 * the command when it is due. The timer's tombstone commits together with the command's effects, so
 * a timer takes effect once.
 *
 * <p>A parked timer has failed, and is kept until a retry succeeds or an operator discards it.
 * {@code ParkedWorkList} keeps the details.
 */
package io.tidemark.machines.internal.core.timers;
