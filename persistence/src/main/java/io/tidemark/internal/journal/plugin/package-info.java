/**
 * The journal and snapshot store plugins for Akka Persistence, which keep their data in the node's
 * local storage. They serialize events and snapshots, and translate Akka's requests into reads and
 * writes of files. Start with {@code SegmentJournal}.
 */
package io.tidemark.internal.journal.plugin;
