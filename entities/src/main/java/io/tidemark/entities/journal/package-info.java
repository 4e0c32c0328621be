/**
 * Akka's plugins for events and snapshots on the replicated journal. They only serialize; the
 * package {@code cluster.journal} has the rules.
 */
package io.tidemark.entities.journal;
