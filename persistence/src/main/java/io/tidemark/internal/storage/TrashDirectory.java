package io.tidemark.internal.storage;

import io.tidemark.internal.storage.files.DurableFiles;
import io.tidemark.internal.storage.log.BackgroundDeleter;
import java.io.IOException;
import java.nio.file.Path;
import java.util.UUID;

/**
 * Deletes the folders of logs in two steps. A folder is first renamed to {@code <random
 * ID>.deleted} in the storage directory. The rename is atomic, so a crash cannot leave a partly
 * deleted log in use. It also works on a full disk. The files are then deleted in the background.
 */
final class TrashDirectory {
  private static final String SUFFIX = ".deleted";

  private final Path directory;
  private final BackgroundDeleter deleter;

  /**
   * Opens the trash, and schedules the deletion of any folders that an earlier process has left in
   * it.
   */
  TrashDirectory(Path directory, BackgroundDeleter deleter) throws IOException {
    this.directory = directory;
    this.deleter = deleter;
    DurableFiles.list(directory).stream()
        .filter(folder -> folder.toString().endsWith(SUFFIX))
        .forEach(deleter::deleteFolder);
  }

  /** Renames the folder, if it exists, and schedules its deletion. */
  void moveToTrash(Path folder) throws IOException {
    if (DurableFiles.exists(folder)) {
      Path renamed = directory.resolve(UUID.randomUUID() + SUFFIX);
      DurableFiles.rename(folder, renamed);
      try {
        DurableFiles.flushDirectory(DurableFiles.parentOf(folder));
      } finally {
        deleter.deleteFolder(renamed);
      }
    }
  }
}
