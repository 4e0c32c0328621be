/**
 * The plumbing behind the management API: the health checks that {@code reference.conf} registers
 * with Akka Management, and the record headers that carry a trace. Start with {@code
 * ReadinessCheck}.
 */
@NullMarked
package io.tidemark.management.internal;

import org.jspecify.annotations.NullMarked;
