/**
 * The parts that make a simulation reproducible and observable: the event queue in virtual time,
 * seeded random numbers, the trace with its hash, and coverage counters. Start with {@code
 * VirtualTimeScheduler}.
 */
package io.tidemark.simulation.engine;
