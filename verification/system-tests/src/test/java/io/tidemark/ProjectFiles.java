package io.tidemark;

import io.tidemark.jvm.ProjectTree;
import java.io.File;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Stream;

/** Finds the project's source files and packages, for the tests of the API boundary. */
final class ProjectFiles {
  private ProjectFiles() {}

  /** Returns the number of Java and Scala source files in each package of the published modules. */
  static Map<String, Integer> publishedPackages() {
    Map<String, Integer> sizes = new TreeMap<>();
    Stream.of(".java", ".scala")
        .flatMap(suffix -> ProjectTree.publishedFiles(suffix).stream())
        .filter(file -> !file.endsWith("package-info.java"))
        .map(file -> file.getParent().toString().replace(File.separatorChar, '.'))
        .forEach(
            path ->
                sizes.merge(path.replaceFirst(".*\\.src\\.main\\.\\w+\\.", ""), 1, Integer::sum));
    return sizes;
  }

  static boolean isInternal(String packageName) {
    return List.of(packageName.split("\\.")).contains("internal");
  }

  static List<String> javaApiPackages() {
    return publishedPackages().keySet().stream()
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
