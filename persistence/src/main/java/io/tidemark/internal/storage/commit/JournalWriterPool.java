package io.tidemark.internal.storage.commit;

import java.io.IOException;
import java.util.List;

/**
 * Distributes persistence IDs over the writer threads of one journal plugin. An ID always uses the
 * same {@link JournalWriter}, which keeps its writes in order.
 */
public record JournalWriterPool(List<JournalWriter> writers) {
  public JournalWriter writerFor(String persistenceId) {
    return writers.get(Math.floorMod(persistenceId.hashCode(), writers.size()));
  }

  /** Returns the writer of the logs whose writes should share one group commit. */
  public JournalWriter sharedWriter() {
    return writers.get(0);
  }

  /** Finishes the accepted tasks and rejects new ones. */
  public void close() throws InterruptedException {
    for (JournalWriter writer : writers) {
      writer.close();
    }
  }

  /**
   * Closes the write-ahead files of all writers, and deletes them if all logs have been flushed.
   */
  public void closeWriteAheadLogs(boolean allLogsFlushed) throws IOException {
    for (JournalWriter writer : writers) {
      writer.groupCommit().closeWriteAheadLog(allLogsFlushed);
    }
  }
}
