/**
 * The registrations of a partition's <em>readers</em>, which are the outboxes and projections that
 * must not miss an event. The replicated journal and state machines share these rules for how long
 * log compaction waits for a reader, and for which readers may use a name.
 */
package io.tidemark.internal.readers;
