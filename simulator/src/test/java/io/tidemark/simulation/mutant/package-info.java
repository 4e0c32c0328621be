/**
 * Deliberate bugs that can be built into a simulation, to show that the invariant checks detect
 * them. {@code Mutant} lists them all, and each overrides methods of {@code MutationPoints}.
 */
package io.tidemark.simulation.mutant;
