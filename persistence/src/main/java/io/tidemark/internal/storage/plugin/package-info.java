/**
 * The journal and snapshot store plugins for Akka Persistence, which keep their data in the node's
 * local storage. They serialize events and snapshots, and translate Akka's requests into reads and
 * writes of files. Start with {@code SegmentJournal}.
 *
 * <p>{@code SegmentSnapshotStore} is the snapshot store. Nothing here is replicated, so {@code
 * RelocatableActorDetector} keeps out actors that Akka may move to another node.
 */
package io.tidemark.internal.storage.plugin;
