/**
 * Clusters for an application's tests, whose nodes a test can kill, restart and isolate. {@link
 * io.tidemark.testkit.TidemarkTestKit} runs them in the test's JVM, and {@link
 * io.tidemark.testkit.TidemarkProcesses} runs the application's main class in a JVM for each node.
 */
@NullMarked
package io.tidemark.testkit;

import org.jspecify.annotations.NullMarked;
