package io.tidemark.internal.storage.files;

import java.io.IOException;
import java.nio.file.AccessDeniedException;
import java.nio.file.FileSystemException;
import java.nio.file.Path;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;

/**
 * Helps the storage, which is designed for POSIX, to run on Windows. There, Java cannot flush a
 * directory, a mapped file cannot be deleted, and a rename fails while its target, or any file in a
 * renamed directory, is open.
 */
public final class WindowsFiles {
  private static final int MAX_ATTEMPTS = 100;
  private static final long PAUSE_NANOS = TimeUnit.MILLISECONDS.toNanos(20);

  private WindowsFiles() {}

  public static boolean isWindows(Path path) {
    return path.getFileSystem().getSeparator().equals("\\");
  }

  /**
   * Repeats a rename for about two seconds, until a reader or a virus scanner has closed its file.
   */
  static void retryWhileInUse(DiskOperation rename) throws IOException {
    for (int attempt = 1; ; attempt++) {
      try {
        rename.run();
        return;
      } catch (FileSystemException e) {
        // A sharing violation has no exception class of its own.
        boolean mayBeInUse =
            e instanceof AccessDeniedException || e.getClass() == FileSystemException.class;
        if (!mayBeInUse || attempt == MAX_ATTEMPTS) {
          throw e;
        }
        LockSupport.parkNanos(PAUSE_NANOS);
      }
    }
  }
}
