/**
 * Plants deliberate bugs, called mutants, to show that the simulator, the nodes' own checks and the
 * scenario tests detect them. Each mutant replaces one expression or statement in a private copy of
 * Tidemark's source code, so the production classes need no hooks.
 *
 * <p>The file {@code protocol-bugs.txt} lists the bugs, and {@code ProtocolBugsTest} runs them.
 */
package io.tidemark.simulation.mutant;
