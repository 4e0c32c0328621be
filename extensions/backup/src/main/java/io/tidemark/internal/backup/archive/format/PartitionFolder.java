package io.tidemark.internal.backup.archive.format;

import io.tidemark.internal.backup.archive.store.ObjectStore;
import io.tidemark.internal.backup.archive.store.ObjectStoreException;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Objects;
import java.util.UUID;

/**
 * Lists, reads and writes the objects that hold one partition's log in an object store. It
 * translates between {@link ObjectName}s and the store's keys, which share the prefix {@code path}.
 *
 * @param path {@code <cluster id>/<topic id>-<partition>/}
 */
public record PartitionFolder(ObjectStore store, String path) {

  /**
   * How many names to list when looking for the object that contains an offset. Only the objects
   * from which it was merged, and rare duplicates, can precede it.
   */
  public static final int NAMES_AT_OFFSET = 1_000;

  public static PartitionFolder of(ObjectStore store, UUID clusterId, UUID topicId, int partition) {
    return new PartitionFolder(store, clusterId + "/" + topicId + "-" + partition + "/");
  }

  /** Lists the objects that end at this offset or later, sorted by end offset. */
  public List<ObjectName> list(long minEndOffset, int limit) {

    return store.list(path, path + ObjectName.formatOffset(minEndOffset), limit).stream()
        .map(key -> ObjectName.parse(key.substring(path.length())))
        .filter(Objects::nonNull)
        .toList();
  }

  /** Lists the folder, and returns whether the object exists. */
  public boolean exists(ObjectName name) {
    return list(name.whole().endOffset(), NAMES_AT_OFFSET).contains(name.whole());
  }

  /** Uploads an object, whose content consists of its record batches and its trailer. */
  public void put(ObjectName name, List<ByteBuffer> content) {
    // Reject an oversized object now. Readers would treat it as damaged, but only after replicas
    // had begun to rely on it.
    if (content.stream().mapToLong(ByteBuffer::remaining).sum() > maxBytesOf(name)) {
      throw new ObjectStoreException(
          "cannot write %s: the state of the partition's producers and transactions exceeds %s bytes"
              .formatted(store.urlOf(path + name), ObjectTrailer.maxBytesOf(name)),
          null);
    }
    store.put(path + name, content);
  }

  public ByteBuffer get(ObjectName name, long position, int maxBytes) {
    return store.get(path + name, position, maxBytes);
  }

  public void delete(ObjectName name) {
    store.delete(path + name);
  }

  /** Returns the maximum size of an intact object with this name, including its trailer. */
  private static long maxBytesOf(ObjectName name) {
    return (long) name.batchBytes() + ObjectTrailer.maxBytesOf(name);
  }

  ObjectStoreException oversizedException(ObjectName name) {
    return damagedException(name, "it is larger than its name and its trailer allow");
  }

  ObjectStoreException damagedException(ObjectName name, String reason) {
    return ObjectStoreException.damaged(store.urlOf(path + name), reason);
  }

  /** Creates the exception for an offset that none of the folder's objects contains. */
  public ObjectStoreException missingOffsetException(long offset) {
    return ObjectStoreException.missing("with offset " + offset + " in " + store.urlOf(path));
  }
}
