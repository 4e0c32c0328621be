package io.tidemark.internal.storage.check;

import io.tidemark.internal.storage.segment.StoredEntry;
import java.io.IOException;
import java.nio.file.Path;

/**
 * Receives the valid journal entries of one persistence ID in order, with their locations on disk,
 * while the files are being checked. Tools use it to print or replay the events.
 */
@FunctionalInterface
public interface EntryVisitor {
  /**
   * Receives the next valid entry of the log.
   *
   * @param position position of the entry in the segment file, in bytes
   */
  void visit(StoredEntry entry, Path file, long position) throws IOException;
}
