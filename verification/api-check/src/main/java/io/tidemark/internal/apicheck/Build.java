package io.tidemark.internal.apicheck;

import java.io.File;
import java.io.IOException;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The released build of Tidemark, or the current one.
 *
 * @param sources the root of the project
 * @param jars the jars of the published modules
 * @param libraries the other jars that Tidemark, its guides and its examples need
 */
record Build(Path sources, List<Path> jars, List<Path> libraries) {
  List<Path> classPath() {
    return Stream.concat(jars.stream(), libraries.stream()).toList();
  }

  /** Returns a class loader that sees only this build, its libraries and the JDK. */
  URLClassLoader newClassLoader() throws IOException {
    List<URL> urls = new ArrayList<>();
    for (Path entry : classPath()) {
      urls.add(entry.toUri().toURL());
    }
    return new URLClassLoader(urls.toArray(URL[]::new), ClassLoader.getPlatformClassLoader());
  }

  static List<Path> splitPaths(String paths) {
    return Stream.of(paths.split(File.pathSeparator, -1)).map(Path::of).toList();
  }

  static String joinPaths(List<Path> paths) {
    return paths.stream().map(Path::toString).collect(Collectors.joining(File.pathSeparator));
  }
}
