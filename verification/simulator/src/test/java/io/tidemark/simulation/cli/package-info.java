/**
 * The command line {@code bin/tidemark simulate}. It runs a range of seeds, reports violations and
 * coverage, and shrinks a failing run to the faults that it needs. Start with {@code
 * SimulatorMain}.
 */
package io.tidemark.simulation.cli;
