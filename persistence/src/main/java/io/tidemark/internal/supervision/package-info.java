/** The one rule for a failed actor or thread: it restarts, or its node fails. */
package io.tidemark.internal.supervision;
