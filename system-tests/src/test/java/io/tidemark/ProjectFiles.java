package io.tidemark;

import java.io.File;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Stream;

/** Finds the project's source files and packages, for the tests of the API boundary. */
final class ProjectFiles {
  private static final File HOME = new File("..");

  private ProjectFiles() {}

  /** Returns the number of Java and Scala source files in each package of the published modules. */
  static Map<String, Integer> publishedPackages() {
    Map<String, Integer> sizes = new TreeMap<>();
    for (File module : HOME.listFiles()) {
      File pom = new File(module, "pom.xml");
      if (pom.exists() && !read(pom).contains("<maven.deploy.skip>true")) {
        below(module.getName() + "/src/main", "java|scala")
            .filter(file -> !file.getName().equals("package-info.java"))
            .map(file -> file.getParent().replace(File.separatorChar, '.'))
            .forEach(
                path ->
                    sizes.merge(
                        path.replaceFirst(".*\\.src\\.main\\.\\w+\\.", ""), 1, Integer::sum));
      }
    }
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
  static Stream<File> below(String path, String extensions) {
    File file = new File(HOME, path);
    if (!file.isDirectory()) {
      return path.matches(".*\\.(" + extensions + ")") ? Stream.of(file) : Stream.empty();
    }
    return Stream.of(file.list())
        .filter(name -> !name.equals("target"))
        .flatMap(name -> below(path + "/" + name, extensions));
  }

  static String read(File file) {
    try {
      return Files.readString(file.toPath());
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
