package io.tidemark.internal.backup.archive.store;

import java.nio.ByteBuffer;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Wraps a node's {@link ObjectStore}, and checks that at least one other node uses the same store.
 * With a missing mount or the wrong bucket, a leader would upload records where no other node can
 * read them, so the backups would be incomplete.
 *
 * <p>Each node writes the empty object {@code <cluster id>/nodes/<id>}. In a cluster of several
 * nodes, writes and listings in the cluster's folder fail unless another node's object is visible.
 * Once backups exist, a store in a directory must also contain the cluster's folder, which lets
 * even a single node detect a missing mount.
 */
public final class VerifiedSharedStore implements ObjectStore {
  /**
   * How often to look for another node's object at startup. This is a count instead of a timeout,
   * because a slow store also delays the other nodes' writes.
   */
  private static final int STARTUP_ATTEMPTS = 300;

  private static final long RETRY_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

  private final ObjectStore store;
  private final int nodeId;
  private final Supplier<@Nullable UUID> clusterId;
  private final BooleanSupplier hasOtherNodes;
  private final BooleanSupplier hasBackups;

  /**
   * Whether another node's object was seen, which ends the checks. It is never set for a directory,
   * which can be unmounted at any time.
   */
  private volatile boolean isShared;

  /** Whether a check still waits for other nodes' objects, as nodes that start together must. */
  private volatile boolean isStartingUp = true;

  private volatile boolean isClosed;

  /**
   * Wraps a store without contacting it.
   *
   * @param clusterId supplies the cluster's ID, or null until this node has metadata
   * @param hasOtherNodes tells whether the metadata has another node with storage
   * @param hasBackups tells whether the cluster has completed a backup
   */
  public VerifiedSharedStore(
      ObjectStore store,
      int nodeId,
      Supplier<@Nullable UUID> clusterId,
      BooleanSupplier hasOtherNodes,
      BooleanSupplier hasBackups) {
    this.hasBackups = hasBackups;
    this.store = store;
    this.nodeId = nodeId;
    this.clusterId = clusterId;
    this.hasOtherNodes = hasOtherNodes;
  }

  /**
   * Writes the empty object that shows other nodes that this node uses the store, unless that
   * object exists or the cluster has no other node. Blocks on the store.
   *
   * @return whether the store has the object of another node
   */
  public boolean announce() {
    UUID cluster = clusterId.get();
    if (isShared || cluster == null || !hasOtherNodes.getAsBoolean()) {
      return isShared;
    }
    requireUsable();
    String ownObject = cluster + "/nodes/" + nodeId;
    List<String> nodeObjects = store.list(cluster + "/nodes/", "", Integer.MAX_VALUE);
    if (!nodeObjects.contains(ownObject)) {
      store.put(ownObject, List.of());
    }
    boolean hasOther = nodeObjects.stream().anyMatch(it -> !it.equals(ownObject));
    isShared = hasOther && !(store instanceof DirectoryObjectStore);
    return hasOther;
  }

  /**
   * Throws if this store has been closed, or if it is a directory that lacks the folder with the
   * cluster's existing backups.
   */
  private void requireUsable() {
    // Fail after a shutdown, because nothing interrupts a thread that is waiting for other nodes,
    // and it would keep using the store.
    if (isClosed) {
      throw new ObjectStoreException("node %s has stopped".formatted(nodeId), null);
    }
    String folder = clusterId.get() + "/";
    if (store instanceof DirectoryObjectStore directory
        && hasBackups.getAsBoolean()
        && directory.isFolderMissing(folder)) {
      throw new ObjectStoreException(
          "node %s misses the folder %s with the cluster's backups. Mount it, or correct tidemark.backup.url. To begin again in an empty store, create that folder"
              .formatted(nodeId, store.urlOf(folder)),
          null);
    }
  }

  /**
   * Throws unless another node also uses the store, or the cluster has no other node. At startup,
   * it waits for the other nodes. Names outside of the cluster's folder are not checked.
   */
  private void requireShared(String name) {
    if (!name.startsWith(clusterId.get() + "/")) {
      return;
    }
    if (!hasOtherNodes.getAsBoolean()) {
      requireUsable();
      return;
    }
    // Read the flag before listing. Otherwise another thread could end the startup phase with a
    // newer listing, and this thread would fail on its outdated one.
    int maxAttempts = isStartingUp ? STARTUP_ATTEMPTS : 1;
    for (int attempts = 1; !announce(); attempts++) {
      if (attempts == maxAttempts) {
        isStartingUp = false;
        throw new ObjectStoreException(
            ("no other node writes to the store %s of node %s. Give all nodes the same"
                    + " tidemark.backup.url, and mount a directory on each of them")
                .formatted(store.urlOf(""), nodeId),
            null);
      }
      LockSupport.parkNanos(RETRY_NANOS);
    }
    isStartingUp = false;
  }

  @Override
  public void put(String name, List<ByteBuffer> content) {
    requireShared(name);
    // The check is repeated after the write, because a directory may be unmounted meanwhile.
    store.put(name, content);
    requireShared(name);
  }

  @Override
  public List<String> list(String folder, String startAfter, int limit) {
    List<String> names = store.list(folder, startAfter, limit);
    requireShared(folder);
    return names;
  }

  @Override
  public ByteBuffer get(String name, long position, int maxBytes) {
    return store.get(name, position, maxBytes);
  }

  @Override
  public List<String> listFolders(String folder) {
    return store.listFolders(folder);
  }

  @Override
  public void delete(String name) {
    store.delete(name);
  }

  @Override
  public void deleteWithoutHistory(String name) {
    store.deleteWithoutHistory(name);
  }

  @Override
  public String urlOf(String name) {
    return store.urlOf(name);
  }

  @Override
  public void close() {
    isClosed = true;
    store.close();
  }
}
