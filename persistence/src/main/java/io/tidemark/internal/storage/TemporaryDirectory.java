package io.tidemark.internal.storage;

import io.tidemark.common.StorageException;
import io.tidemark.internal.text.EscapingLogger;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.stream.Stream;
import org.slf4j.Logger;

/**
 * Creates and deletes the temporary storage directory of a node with {@code tidemark.broker.storage
 * = off}. Such a node hosts no partitions, but still needs files for its copy of the cluster's
 * metadata log while it runs.
 */
final class TemporaryDirectory {
  private static final Logger LOG = EscapingLogger.of(TemporaryDirectory.class);

  private TemporaryDirectory() {}

  /** Creates a directory that only the process's user can read. */
  static Path createIn(Path parent) {
    try {
      return Files.createTempDirectory(Files.createDirectories(parent), "tidemark-");
    } catch (IOException e) {
      throw new StorageException(
          "Cannot create a temporary folder in %s. Set tidemark.storage.directory to a writable one: %s"
              .formatted(parent, e),
          e);
    }
  }

  /** Deletes the folder with all its content. A failure is only logged. */
  static void delete(Path folder) {
    try (Stream<Path> files = Files.walk(folder)) {
      for (Path file : files.sorted(Comparator.reverseOrder()).toList()) {
        Files.deleteIfExists(file);
      }
    } catch (IOException | UncheckedIOException e) {
      LOG.warn(
          "Cannot delete the temporary folder {}; nothing needs it anymore: {}",
          folder,
          e.toString());
    }
  }
}
