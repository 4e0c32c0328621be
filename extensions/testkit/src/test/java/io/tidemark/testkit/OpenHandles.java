package io.tidemark.testkit;

import io.tidemark.internal.storage.files.DurableFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/** The open files of this process. Only Linux lists them; elsewhere there seem to be none. */
final class OpenHandles {
  private OpenHandles() {}

  static List<String> ofDeletedFilesIn(Path directory) throws IOException {
    List<String> found = new ArrayList<>();
    for (Path handle : DurableFiles.list(Path.of("/proc/self/fd"))) {
      try {
        found.add(Files.readSymbolicLink(handle).toString());
      } catch (NoSuchFileException closedMeanwhile) {
        // A closed handle does not count.
      }
    }
    found.removeIf(it -> !it.startsWith(directory.toString()) || !it.endsWith("(deleted)"));
    return found;
  }
}
