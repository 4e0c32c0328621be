/**
 * Starts, configures and stops the nodes of a test's cluster. {@code InProcessNodes} runs them as
 * actor systems in the test's JVM, for {@code TidemarkTestKit}. {@code ApplicationNodes} runs a JVM
 * for each node, for {@code TidemarkProcesses}.
 */
package io.tidemark.testkit.internal.nodes;
