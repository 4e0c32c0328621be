package io.tidemark.internal.journal.files;

import java.io.IOException;

/** A step that can fail with a disk error. */
@FunctionalInterface
public interface DiskOperation {
  void run() throws IOException;
}
