package io.tidemark.internal.backup.archive.store;

import io.tidemark.internal.storage.files.StrayFiles;
import java.util.List;
import java.util.NavigableSet;
import java.util.TreeSet;

/**
 * Collects, filters and sorts the names that an object store returns when a folder is listed. Nodes
 * read and delete what a listing contains, so names that are invalid or outside of the requested
 * folder are left out, and so are the files that file managers and copy tools leave behind ({@link
 * StrayFiles}).
 *
 * <p>Invariant: the collected names take at most {@link StoreLimits#MAX_METADATA_BYTES} of heap. A
 * longer listing fails instead of being truncated, because its reader would conclude that objects
 * are missing.
 */
public final class BoundedListing {
  private static final int OVERHEAD_BYTES_PER_NAME = 80;

  private final NavigableSet<String> names = new TreeSet<>();
  private final ObjectStore store;
  private final String folder;
  private final String startAfter;
  private final int limit;
  private final int maxBytes;
  private long heapBytes;

  /** Creates an empty listing for a call of {@link ObjectStore#list} with the same arguments. */
  public BoundedListing(ObjectStore store, String folder, String startAfter, int limit) {
    this(store, folder, startAfter, limit, StoreLimits.MAX_METADATA_BYTES);
  }

  BoundedListing(ObjectStore store, String folder, String startAfter, int limit, int maxBytes) {
    this.store = store;
    this.folder = folder;
    this.startAfter = startAfter;
    this.limit = limit;
    this.maxBytes = maxBytes;
  }

  /**
   * Adds a name, unless it is invalid or was not requested. Beyond the limit, the name that sorts
   * last is dropped.
   *
   * @throws ObjectStoreException if the names take too much heap
   */
  public void add(String name) {
    if (!name.startsWith(folder)
        || name.compareTo(startAfter) <= 0
        || !StoreLimits.isValidName(name)
        || StrayFiles.isStray(name.substring(name.lastIndexOf('/') + 1))
        || !names.add(name)) {
      return;
    }
    heapBytes += OVERHEAD_BYTES_PER_NAME + name.length();
    if (names.size() > limit) {
      String dropped = names.last();
      names.remove(dropped);
      heapBytes -= OVERHEAD_BYTES_PER_NAME + dropped.length();
    }
    if (heapBytes > maxBytes) {
      throw new ObjectStoreException(
          "cannot list %s: it has at least %s entries, which is too many for this node. Remove what Tidemark has not written, or give the node a larger heap"
              .formatted(store.urlOf(folder), names.size()),
          null);
    }
  }

  /** Returns whether the listing has as many names as were requested. */
  public boolean isFull() {
    return names.size() == limit;
  }

  /** Returns the collected names in ascending order. */
  public List<String> names() {
    return List.copyOf(names);
  }
}
