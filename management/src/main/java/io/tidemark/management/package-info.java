/**
 * Metrics, tracing, health checks and the dashboard of a node. Start at {@link
 * io.tidemark.management.TidemarkManagement}.
 */
@NullMarked
package io.tidemark.management;

import org.jspecify.annotations.NullMarked;
