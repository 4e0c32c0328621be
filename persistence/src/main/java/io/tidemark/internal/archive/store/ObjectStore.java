package io.tidemark.internal.archive.store;

import java.nio.ByteBuffer;
import java.util.List;

/**
 * The storage for backups and tiered topics, such as an S3 bucket or a shared directory. It holds
 * named objects that are written as a whole. Names are ASCII, with {@code /} between their parts.
 *
 * <p>Implementations are thread-safe. Each method blocks, and throws an {@link
 * ObjectStoreException} when it fails. A write that fails may still have taken effect. A write that
 * has returned is visible to all later reads and listings.
 *
 * <p>The store's content is not trusted. Implementations apply the {@link StoreLimits} to names and
 * reads, and collect listings in a {@link BoundedListing}.
 */
public interface ObjectStore extends AutoCloseable {

  /** Writes the remaining bytes of the buffers durably and atomically. Does not change them. */
  void put(String name, List<ByteBuffer> content);

  /**
   * Reads {@code maxBytes}, or fewer if the object ends earlier.
   *
   * @param maxBytes from 1; {@link Integer#MAX_VALUE} reads to the end
   */
  ByteBuffer get(String name, long position, int maxBytes);

  /**
   * The full names of the objects in a folder and below it, in ascending order.
   *
   * @param folder empty, or ends with {@code /}
   * @param after only greater names count; empty for all
   * @param limit fewer names mean that there are no more; it may exceed the store's page size
   */
  List<String> list(String folder, String after, int limit);

  /**
   * The full names of the folders directly in a folder, in ascending order. Each ends with {@code
   * /}. A folder whose objects were deleted may be among them.
   */
  List<String> folders(String folder);

  void copy(String from, String to);

  /** Succeeds if the object does not exist. */
  void delete(String name);

  /** Where a person finds the object. It contains no credentials. */
  String urlOf(String name);

  @Override
  default void close() {}
}
