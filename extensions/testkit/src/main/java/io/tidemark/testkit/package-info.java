/**
 * Tools for testing applications that use Tidemark, listed from the fastest to the most realistic.
 *
 * <ul>
 *   <li>{@link MachineTestKit} runs state machines in virtual time, optionally with simulated
 *       faults. It also checks that a new release can still read the data of earlier releases.
 *   <li>{@link TidemarkTestKit} runs real nodes in the test's JVM, where you can kill, restart and
 *       isolate them.
 *   <li>{@link TidemarkProcesses} runs your main class in one JVM per node. {@link Operator} adds
 *       rolling deployments, scaling and disaster recovery.
 * </ul>
 */
@NullMarked
package io.tidemark.testkit;

import org.jspecify.annotations.NullMarked;
