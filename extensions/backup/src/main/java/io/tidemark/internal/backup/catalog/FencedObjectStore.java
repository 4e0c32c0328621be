package io.tidemark.internal.backup.catalog;

import io.tidemark.internal.backup.archive.store.ObjectStore;
import io.tidemark.internal.backup.archive.store.ObjectStoreException;
import io.tidemark.internal.metadata.MetadataImage;
import io.tidemark.internal.protocol.metadata.StoreOwnership;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;

/**
 * Wraps a node's backup store so that a clone of the cluster cannot overwrite or delete the
 * original's backups. A cluster that is started from copied disks has the same cluster ID, and
 * would therefore use the same folder in the store.
 *
 * <p>The folder's owner periodically writes a fencing token, which is a numbered marker object
 * ({@link FencingTokenFolder}). A node may change the backups only while the cluster's metadata
 * lists the node's process as a permitted writer, and the newest token was written by this cluster.
 * A successful check of the token is valid for one second. The list and the tokens identify a
 * process by a random ID that it generates at each start, so a clone cannot pass as the original.
 * Reads are always allowed.
 */
public final class FencedObjectStore implements ObjectStore {
  public static final String FENCED =
      "another cluster with the same ID has written to this cluster's folder in the store, so this"
          + " one is fenced, and uploads nothing. One of them runs on a copy of the other's"
          + " directories. Stop this cluster, and give it an ID of its own with 'tidemark quorum fork'";

  /** How far back a check looks first. The metadata's newest token may not be in the store yet. */
  private static final long RECENT_TOKENS_MS = 5 * 60_000;

  /** What the store needs from the node that it runs on. */
  public interface Host {
    MetadataImage image();

    /**
     * Returns the ID of this run of the node's process: the lower 64 bits of its incarnation ID.
     */
    long processId();

    /**
     * Runs the ownership check, or skips it if a successful check began less than one lease period
     * ago. That is safe, because a new owner waits for that period before it writes.
     */
    default void renewLease(Runnable check) {
      check.run();
    }

    /**
     * Blocks until the condition holds or a timeout expires. The caller must check the condition
     * again.
     */
    void await(BooleanSupplier condition);
  }

  private final ObjectStore store;
  private final Host host;

  public FencedObjectStore(ObjectStore store, Host host) {
    this.store = store;
    this.host = host;
  }

  private StoreOwnership ownership() {
    return host.image().backups().storeOwnership();
  }

  /** Returns whether the cluster's metadata lists this process as a permitted writer. */
  public boolean isPermittedWriter() {
    return ownership().mayWrite(host.processId());
  }

  private boolean isFenced() {
    return ownership().standing() == StoreOwnership.Status.FENCED;
  }

  /**
   * Runs work that relies on listings, and checks the ownership before and after it, because
   * another writer's objects would look like this cluster's own.
   */
  public <T> T asWriter(Supplier<T> work) {
    requireWriter();
    T result = work.get();
    requireWriter();
    return result;
  }

  private FencingTokenFolder tokenFolder() {
    return new FencingTokenFolder(store, host.image().clusterId());
  }

  /**
   * Throws unless this process is a permitted writer and its cluster still owns the folder. If the
   * controller has not decided that yet, this first waits for a limited time.
   */
  private void requireWriter() {
    if (!isPermittedWriter() && !isFenced()) {
      // Probe the store before waiting, so that a broken store fails at once with its own, more
      // useful error.
      tokenFolder().list();
      host.await(() -> isPermittedWriter() || isFenced());
    }

    if (!isPermittedWriter()) {
      throw notOwnerException();
    }
    host.renewLease(
        () -> {
          StoreOwnership.FencingToken latestToken =
              tokenFolder()
                  .listFrom(ownership().currentToken().number() - RECENT_TOKENS_MS)
                  .highestToken();
          if (latestToken == null || latestToken.term() != ownership().currentToken().term()) {
            throw notOwnerException();
          }
        });
  }

  private ObjectStoreException notOwnerException() {
    if (isFenced()) {
      return new ObjectStoreException(FENCED, null);
    }
    return new ObjectStoreException(
        "the controller has not confirmed that this cluster owns %s. All nodes need the same tidemark.backup.url"
            .formatted(store.urlOf(host.image().clusterId() + "/")),
        null);
  }

  /**
   * Checks the ownership before an object in this cluster's folder is changed. The fencing tokens
   * are exempt, because they are how the ownership is acquired.
   */
  private void checkMayChange(String name) {
    if (name.startsWith(host.image().clusterId() + "/") && !name.startsWith(tokenFolder().path())) {
      requireWriter();
    }
  }

  @Override
  public void put(String name, List<ByteBuffer> content) {
    checkMayChange(name);
    store.put(name, content);
  }

  @Override
  public void delete(String name) {
    checkMayChange(name);
    store.delete(name);
  }

  @Override
  public void deleteWithoutHistory(String name) {
    checkMayChange(name);
    store.deleteWithoutHistory(name);
  }

  @Override
  public List<String> list(String folder, String after, int limit) {
    return store.list(folder, after, limit);
  }

  @Override
  public List<String> listFolders(String folder) {
    return store.listFolders(folder);
  }

  @Override
  public ByteBuffer get(String name, long position, int maxBytes) {
    return store.get(name, position, maxBytes);
  }

  @Override
  public void close() {
    store.close();
  }

  @Override
  public String urlOf(String name) {
    return store.urlOf(name);
  }
}
