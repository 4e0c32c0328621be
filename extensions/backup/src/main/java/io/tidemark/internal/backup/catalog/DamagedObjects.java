package io.tidemark.internal.backup.catalog;

import io.tidemark.internal.backup.archive.format.ArchivedObject;
import io.tidemark.internal.backup.archive.format.ObjectName;
import io.tidemark.internal.backup.archive.format.PartitionFolder;
import io.tidemark.internal.backup.archive.store.ObjectStore;
import io.tidemark.internal.backup.archive.store.ObjectStoreException;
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

  private String markerNameOf(String objectName) {
    return path() + objectName.substring(objectName.indexOf('/') + 1);
  }

  /**
   * Reads the object with this full name, and adds it to or removes it from the list accordingly.
   * Returns whether it is corrupt.
   */
  public boolean checkAndRecord(String objectName) {
    int split = objectName.lastIndexOf('/') + 1;
    PartitionFolder folder = new PartitionFolder(store, objectName.substring(0, split));
    ObjectName name = ObjectName.parse(objectName.substring(split));
    boolean isDamaged = name != null && !isIntact(folder, name) && folder.exists(name);
    if (isDamaged) {
      store.put(markerNameOf(objectName), List.of());
    } else {
      store.delete(markerNameOf(objectName));
    }
    return isDamaged;
  }

  /** Reads a whole object, and returns whether it exists and passes verification. */
  public static boolean isIntact(PartitionFolder folder, ObjectName name) {
    try {
      ArchivedObject.open(folder, name.whole()).verify();
      return true;
    } catch (ObjectStoreException e) {
      if (e.isMissingOrDamaged()) {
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
  public boolean deleteIfDamaged(String objectName) {
    boolean isDamaged = checkAndRecord(objectName);
    if (isDamaged) {
      store.delete(objectName);
      store.delete(markerNameOf(objectName));
    }
    return isDamaged;
  }
}
