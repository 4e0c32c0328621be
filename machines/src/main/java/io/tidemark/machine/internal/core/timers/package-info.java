/**
 * Durable timers, and external calls, which are stored as timers without a delay. Every replica
 * indexes both in {@code MachineTimers}, so that they survive a failover. On the leader, {@code
 * TimerScheduler} fires the timers that are due and parks those that fail, and {@code
 * ExternalCallScheduler} starts the external calls.
 */
package io.tidemark.machine.internal.core.timers;
