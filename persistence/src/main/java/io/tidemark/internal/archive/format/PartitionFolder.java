package io.tidemark.internal.archive.format;

import io.tidemark.internal.archive.store.ObjectStore;
import io.tidemark.internal.archive.store.ObjectStoreException;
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

  public static PartitionFolder of(ObjectStore store, UUID cluster, UUID topic, int partition) {
    return new PartitionFolder(store, cluster + "/" + topic + "-" + partition + "/");
  }

  /** The objects that end at this offset or later, by their end offsets. */
  public List<ObjectName> list(long fromEnd, int limit) {

    return store.list(path, path + ObjectName.digitsOf(fromEnd), limit).stream()
        .map(key -> ObjectName.parse(key.substring(path.length())))
        .filter(Objects::nonNull)
        .toList();
  }

  /** Returns whether a new listing has the object. */
  public boolean has(ObjectName name) {
    return list(name.whole().end(), NAMES_AT_OFFSET).contains(name.whole());
  }

  public void put(ObjectName name, List<ByteBuffer> content) {
    store.put(path + name, content);
  }

  public ByteBuffer get(ObjectName name, long position, int maxBytes) {
    return store.get(path + name, position, maxBytes);
  }

  public void delete(ObjectName name) {
    store.delete(path + name);
  }

  /**
   * @param other a folder in the same store
   */
  public void copyTo(ObjectName name, PartitionFolder other) {
    store.copy(path + name, other.path + name);
  }

  ObjectStoreException damaged(ObjectName name, String why) {
    return ObjectStoreException.damaged(store.urlOf(path + name), why);
  }

  /** The error for offsets that no object has. */
  public ObjectStoreException lacks(long offset) {
    return ObjectStoreException.missing("with offset " + offset + " in " + store.urlOf(path));
  }
}
