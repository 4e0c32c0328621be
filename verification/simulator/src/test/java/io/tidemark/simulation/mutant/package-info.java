/**
 * Deliberate bugs, called mutants, that can be built into a simulation to show that its invariant
 * checks detect them.
 *
 * <p>Start with {@code Mutant}, which lists them all. Each is a subclass of {@code MutationPoints}
 * that alters the inputs, effects or one method of the real code. The {@code *Mutants} classes
 * group these subclasses by the part of Tidemark that they break.
 */
package io.tidemark.simulation.mutant;
