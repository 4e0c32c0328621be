/**
 * Runs one node or three in an application's JUnit tests. Start at {@link
 * io.tidemark.testkit.TidemarkTestKit}, which can also kill, restart and isolate nodes.
 */
@NullMarked
package io.tidemark.testkit;

import org.jspecify.annotations.NullMarked;
