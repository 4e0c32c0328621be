/**
 * The test data of the simulation: batches, keyed records, commands, and a state machine whose
 * state shows which commands have run. The checkers use these to compute the expected results.
 * Start with {@code SimulatedBatch}.
 */
package io.tidemark.simulation.model;
