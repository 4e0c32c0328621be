/**
 * Runs the runtime of state machines over a model of one partition, in virtual time. Not API. Start
 * with {@code MachineSimulationRunner}.
 */
package io.tidemark.testkit.internal.simulation;
