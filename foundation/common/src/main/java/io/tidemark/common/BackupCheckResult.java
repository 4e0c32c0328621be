package io.tidemark.common;

import java.util.List;

/** The result of verifying all backups in a backup store. */
public interface BackupCheckResult {
  /** Returns the number of backups that were checked. */
  int backups();

  /** Returns the number of objects with records that were read. */
  long objects();

  /** Returns the total size of these objects in bytes. */
  long bytes();

  /**
   * Returns up to 100 messages, each of which names a corrupt or missing object. The list is empty
   * if every backup can be restored.
   */
  List<String> problems();
}
