/**
 * Deliberate bugs that replace one expression or statement of Tidemark's source code. They cover
 * conditions that random simulations rarely reach, or that no hook of the simulator can change.
 *
 * <p>The file {@code source-mutants.txt} lists the bugs, and {@code SourceMutantsTest} requires a
 * scripted test to detect each of them.
 */
package io.tidemark.simulation.mutant.source;
