package io.tidemark.internal.backup.archive.store;

import java.nio.ByteBuffer;
import java.util.List;

/**
 * The storage for backups, such as an S3 bucket or a shared directory. It holds named objects that
 * are written as a whole. Names are ASCII, with {@code /} between their parts.
 *
 * <p>Implementations are thread-safe. Each method blocks, and throws an {@link
 * ObjectStoreException} when it fails. A write that fails may still have taken effect. A write that
 * has returned is visible to all later reads and listings.
 *
 * <p>The store's content is not trusted. Implementations apply the {@link StoreLimits} to names and
 * reads, and collect listings in a {@link BoundedListing}.
 */
public interface ObjectStore extends AutoCloseable {

  /** Writes the buffers' remaining bytes durably and atomically, leaving the buffers unchanged. */
  void put(String name, List<ByteBuffer> content);

  /**
   * Reads {@code maxBytes} of an object from a byte position on, or fewer if the object ends
   * earlier.
   *
   * @param maxBytes at least 1; {@link Integer#MAX_VALUE} reads to the end
   */
  ByteBuffer get(String name, long position, int maxBytes);

  /**
   * Returns the full names of the objects in a folder and below it, in ascending order.
   *
   * @param folder empty, or ends with {@code /}
   * @param startAfter only names that sort after this one are returned; empty for all
   * @param limit the maximum number of names, which may exceed the store's page size. A shorter
   *     result means that there are no more
   */
  List<String> list(String folder, String startAfter, int limit);

  /**
   * Returns the full names of the folders directly in a folder, in ascending order. Each ends with
   * {@code /}. A folder whose objects were deleted may be among them.
   */
  List<String> listFolders(String folder);

  /** Deletes the object. It is not an error if the object does not exist. */
  void delete(String name);

  /**
   * Deletes the object, and tries to leave nothing of it in a store that keeps old versions. This
   * is for folders with short-lived objects that have no data, since it may also erase the history
   * of the folder's other deleted objects.
   */
  default void deleteWithoutHistory(String name) {
    delete(name);
  }

  /** Returns the object's location for use in messages, without any credentials. */
  String urlOf(String name);

  @Override
  default void close() {}
}
