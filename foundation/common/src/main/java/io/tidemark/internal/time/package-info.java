/** Conventions for times and deadlines that all modules share. */
package io.tidemark.internal.time;
