/**
 * Manages a node's storage directory as a whole. Start with {@code StorageDirectory}.
 *
 * <p>At startup, it ensures that no other process uses the directory ({@code DirectoryLock}) and
 * that it belongs to this node ({@code DirectoryIdentity}), and finds out whether acknowledged
 * writes may have been lost ({@code LastRunState}, {@code LogFolderManifest}). {@code
 * DiskSpaceMonitor} then watches the free space.
 */
package io.tidemark.internal.storage.directory;
