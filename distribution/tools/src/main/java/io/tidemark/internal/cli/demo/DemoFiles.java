package io.tidemark.internal.cli.demo;

import io.tidemark.internal.storage.files.DurableFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;

/**
 * File utilities for {@code tidemark demo}. They find Tidemark's own source files, whose lines are
 * the default records, and check that the directory chosen for the nodes' data is empty.
 */
final class DemoFiles {
  private static final List<String> SOURCE_EXTENSIONS = List.of(".java", ".xml", ".md", ".conf");

  private DemoFiles() {}

  /**
   * Returns the source and documentation files under Tidemark's home directory, or an empty list if
   * that directory is unknown.
   */
  static List<Path> findTidemarkSources() throws IOException {
    String home = System.getProperty("tidemark.home");
    if (home == null) {
      return List.of();
    }
    return findSourcesIn(Path.of(home));
  }

  /** Returns the source and documentation files under a directory, except for build output. */
  static List<Path> findSourcesIn(Path home) throws IOException {
    try (Stream<Path> paths = Files.walk(home)) {
      return paths
          .filter(Files::isRegularFile)
          .filter(
              file ->
                  SOURCE_EXTENSIONS.stream()
                      .anyMatch(extension -> file.toString().endsWith(extension)))
          .filter(file -> !("/" + home.relativize(file)).contains("/target/"))
          .sorted()
          .toList();
    }
  }

  static boolean isEmptyOrNew(Path dir) throws IOException {
    if (!Files.exists(dir)) {
      return true;
    }
    if (!Files.isDirectory(dir)) {
      return false;
    }
    return DurableFiles.list(dir).isEmpty();
  }
}
