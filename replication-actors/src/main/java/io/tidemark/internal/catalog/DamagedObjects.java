package io.tidemark.internal.catalog;

import io.tidemark.internal.archive.format.ArchivedObject;
import io.tidemark.internal.archive.format.ObjectName;
import io.tidemark.internal.archive.format.PartitionFolder;
import io.tidemark.internal.archive.store.ObjectStore;
import io.tidemark.internal.archive.store.ObjectStoreException;
import java.util.List;
import java.util.UUID;

/**
 * Keeps a list of the corrupt objects in a cluster's backup store, so that new backups do not rely
 * on them and their records can be uploaded again. Each entry is an empty object below {@code
 * <cluster id>/damaged/}, so the list survives a controller failover. The methods block.
 */
public record DamagedObjects(ObjectStore store, UUID cluster) {
  private static final int MAX_LISTED = 1_000;

  private String path() {
    return cluster + "/damaged/";
  }

  private String noteOf(String object) {
    return path() + object.substring(object.indexOf('/') + 1);
  }

  /**
   * Reads the object with this full name, and adds it to or removes it from the list accordingly.
   * Returns whether it is corrupt.
   */
  public boolean check(String object) {
    int split = object.lastIndexOf('/') + 1;
    PartitionFolder folder = new PartitionFolder(store, object.substring(0, split));
    ObjectName name = ObjectName.parse(object.substring(split));
    boolean isDamaged = name != null && !isIntact(folder, name) && folder.has(name);
    if (isDamaged) {
      store.put(noteOf(object), List.of());
    } else {
      store.delete(noteOf(object));
    }
    return isDamaged;
  }

  /** Reads a whole object, and returns whether it exists and passes verification. */
  public static boolean isIntact(PartitionFolder folder, ObjectName name) {
    try {
      ArchivedObject.open(folder, name.whole()).verify();
      return true;
    } catch (ObjectStoreException e) {
      if (e.isLost()) {
        return false;
      }
      throw e;
    }
  }

  /** Returns the full names of the objects that are listed as corrupt. */
  public List<String> list() {
    return store.list(path(), "", MAX_LISTED).stream()
        .map(it -> cluster + "/" + it.substring(path().length()))
        .toList();
  }

  /**
   * Reads the object again, and deletes it if it is still corrupt. Returns whether it was deleted.
   */
  public boolean delete(String object) {
    boolean isDamaged = check(object);
    if (isDamaged) {
      store.delete(object);
      store.delete(noteOf(object));
    }
    return isDamaged;
  }
}
