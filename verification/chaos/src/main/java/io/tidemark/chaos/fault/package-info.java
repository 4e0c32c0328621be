/**
 * The faults of {@code bin/tidemark chaos}. {@code FaultSchedule} derives episodes of faults from a
 * seed, and {@code Nemesis} injects them into the nodes, as in Jepsen.
 */
package io.tidemark.chaos.fault;
