package io.tidemark;

import io.tidemark.jvm.ProjectTree;
import java.io.File;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Finds the project's source files and packages, for the tests of the API boundary. */
final class ProjectFiles {
  private ProjectFiles() {}

  /** Returns the Java and Scala packages of the published modules. */
  static Set<String> publishedPackages() {
    return Stream.of(".java", ".scala")
        .flatMap(suffix -> ProjectTree.publishedFiles(suffix).stream())
        .filter(file -> !file.endsWith("package-info.java"))
        .map(file -> file.getParent().toString().replace(File.separatorChar, '.'))
        .map(path -> path.replaceFirst(".*\\.src\\.main\\.\\w+\\.", ""))
        .collect(Collectors.toCollection(TreeSet::new));
  }

  static boolean isInternal(String packageName) {
    return List.of(packageName.split("\\.")).contains("internal");
  }

  static List<String> javaApiPackages() {
    return publishedPackages().stream()
        .filter(name -> name.startsWith("io.tidemark.") && !isInternal(name))
        .filter(name -> !name.endsWith(".scaladsl"))
        .toList();
  }

  /** Returns the files below a path of the project whose extension matches a regular expression. */
  static Stream<Path> below(String path, String extensions) {
    return ProjectTree.filesBelow(ProjectTree.path(path))
        .filter(file -> file.toString().matches(".*\\.(" + extensions + ")"));
  }
}
