package io.tidemark.internal.journal.check;

import io.tidemark.internal.journal.segment.StoredEntry;
import java.io.IOException;
import java.nio.file.Path;

/** Receives the entries of a log in order. */
@FunctionalInterface
public interface EntryVisitor {
  /**
   * @param position position of the entry in the segment file, in bytes
   */
  void entry(StoredEntry entry, Path file, long position) throws IOException;
}
