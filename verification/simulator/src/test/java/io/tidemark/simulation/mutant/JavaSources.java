package io.tidemark.simulation.mutant;

import io.tidemark.jvm.ProjectTree;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;

/** Finds the source files of mutated classes and of their tests by their simple names. */
final class JavaSources {
  private static final List<Path> ROOTS =
      List.of(
          root("common", "main"),
          root("protocol", "main"),
          root("client", "main"),
          root("persistence", "main"),
          root("replication-actors", "main"),
          root("services", "main"),
          root("backup", "main"),
          root("machines", "main"),
          root("entities", "main"),
          root("failover", "main"),
          root("client", "test"),
          root("replication-actors", "test"),
          root("services", "test"),
          root("backup", "test"),
          root("simulator", "test"));

  record Source(Path root, Path file) {
    String className() {
      List<String> names = new ArrayList<>();
      root.relativize(file).forEach(it -> names.add(it.toString().replace(".java", "")));
      return String.join(".", names);
    }
  }

  private final List<Source> sources = new ArrayList<>();

  JavaSources() throws IOException {
    for (Path root : ROOTS) {
      try (Stream<Path> files = Files.walk(root)) {
        files.forEach(file -> sources.add(new Source(root, file)));
      }
    }
  }

  private static Path root(String module, String kind) {
    return ProjectTree.module(module).folder().resolve("src/" + kind + "/java");
  }

  Source find(String simpleName) {
    List<Source> found =
        sources.stream().filter(it -> it.file().endsWith(simpleName + ".java")).toList();
    if (found.size() != 1) {
      throw new IllegalArgumentException(
          "%s names the class %s, but there are %s such classes in %s"
              .formatted(SourceMutant.FILE, simpleName, found.size(), ROOTS));
    }
    return found.get(0);
  }
}
