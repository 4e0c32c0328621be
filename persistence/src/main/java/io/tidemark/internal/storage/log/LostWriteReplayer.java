package io.tidemark.internal.storage.log;

import io.tidemark.internal.storage.files.FileHandlePool;
import java.io.IOException;
import java.nio.file.Path;

/**
 * Restores a log's acknowledged writes from the write-ahead files after an I/O error, when the
 * kernel may have dropped them from the log's segment files. {@code WriteAheadLog} implements this
 * interface, which keeps this package from depending on it.
 */
public interface LostWriteReplayer {
  /**
   * Writes a log's entries into its segments and flushes them.
   *
   * @param folder the log's folder; no other thread may write to it meanwhile
   */
  void replay(Path folder, FileHandlePool files) throws IOException;
}
