package io.tidemark.internal.journal.log;

import io.tidemark.internal.journal.files.FileHandlePool;
import java.io.IOException;
import java.nio.file.Path;

/** Files with copies of writes that segments may lack after a failure. */
public interface LostWriteReplayer {
  /**
   * Writes a log's entries into its segments and flushes them.
   *
   * @param folder the log's folder; no other thread may write to it meanwhile
   */
  void replay(Path folder, FileHandlePool files) throws IOException;
}
