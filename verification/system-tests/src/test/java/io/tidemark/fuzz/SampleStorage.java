package io.tidemark.fuzz;

import io.tidemark.jvm.ProjectTree;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.FileSystem;
import java.nio.file.FileSystems;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;

/** A copy of the frozen storage directory, which has one event of each kind. */
final class SampleStorage {
  private static final Path ZIP =
      ProjectTree.path("persistence/src/test/resources/formats/version-1.zip");

  static final Path DIRECTORY;
  static final List<Path> FILES = new ArrayList<>();

  static {
    try (FileSystem zip = FileSystems.newFileSystem(ZIP);
        Stream<Path> all = Files.walk(zip.getPath("/"))) {
      DIRECTORY = Files.createTempDirectory(Path.of("target"), "fuzzed-storage");
      for (Path file : all.filter(Files::isRegularFile).sorted().toList()) {
        Path copy = DIRECTORY.resolve(file.toString().substring(1));
        Files.createDirectories(copy.getParent());
        FILES.add(Files.copy(file, copy));
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private SampleStorage() {}
}
