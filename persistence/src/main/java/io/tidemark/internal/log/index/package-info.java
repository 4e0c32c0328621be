/**
 * Immutable indexes over the offsets of a replica's log: where each batch is in the journal, how
 * old it is, and which leader epoch wrote it. The journal only grows, so they also record which
 * events a truncation has made obsolete. Start with {@code LogLayout} and {@code LeaderEpochs}.
 */
package io.tidemark.internal.log.index;
