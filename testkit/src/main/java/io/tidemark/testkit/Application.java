package io.tidemark.testkit;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigList;
import com.typesafe.config.ConfigObject;
import com.typesafe.config.ConfigRenderOptions;
import com.typesafe.config.ConfigUtil;
import com.typesafe.config.ConfigValue;
import java.io.File;
import java.net.URISyntaxException;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.function.IntFunction;
import org.jspecify.annotations.Nullable;

/**
 * How an application's processes start.
 *
 * @param ports the settings in which each node gets a free port
 * @param seedSystem the actor system's name if the application joins by seed nodes
 */
record Application(
    Class<?> main,
    IntFunction<List<String>> arguments,
    List<String> jvmOptions,
    List<String> ports,
    @Nullable String seedSystem) {

  /** Takes a Scala object for the class that has its static methods. */
  static Application of(Class<?> main) {
    try {
      String name = main.getName().replaceFirst("\\$$", "");
      Class<?> launched = Class.forName(name, false, main.getClassLoader());
      launched.getMethod("main", String[].class);
      return new Application(launched, id -> List.of(), List.of(), List.of(), null);
    } catch (ReflectiveOperationException e) {
      throw new IllegalArgumentException(
          main.getName()
              + " has no public method main(String[]); name the application's main class",
          e);
    }
  }

  /** The start of each command: this JVM's program and class path. */
  List<String> java() {
    Set<String> entries = new LinkedHashSet<>();
    // Some build tools, such as sbt, load tests with a class loader of their own.
    for (ClassLoader loader = main.getClassLoader(); loader != null; loader = loader.getParent()) {
      if (loader instanceof URLClassLoader own) {
        for (URL url : own.getURLs()) {
          entries.add(pathOf(url));
        }
      }
    }
    entries.add(System.getProperty("java.class.path"));
    return List.of(
        Path.of(System.getProperty("java.home"), "bin", "java").toString(),
        "-cp",
        String.join(File.pathSeparator, entries),
        // The optimizing compiler costs a test more than it saves.
        "-XX:TieredStopAtLevel=1",
        "-Dsun.misc.unsafe.memory.access=allow");
  }

  private static String pathOf(URL url) {
    try {
      return Path.of(url.toURI()).toString();
    } catch (URISyntaxException unescaped) {
      return url.getPath();
    }
  }

  /**
   * Settings as JVM options. System properties override the application's settings, whichever file
   * it loads them from.
   *
   * @throws IllegalArgumentException when a system property cannot express a setting
   */
  static List<String> properties(Config settings) {
    List<String> options = new ArrayList<>();
    settings.resolve().entrySet().forEach(it -> add(it.getKey(), it.getValue(), options));
    return options.stream().sorted().toList();
  }

  private static void add(String path, ConfigValue value, List<String> options) {
    // Paths quote each key that is not a plain word, but only a dot in a key is a problem.
    List<String> keys = ConfigUtil.splitPath(path);
    if (keys.stream().anyMatch(it -> it.contains(".") || it.contains("="))
        || List.of().equals(value.unwrapped())) {
      throw new IllegalArgumentException(
          ("%s = %s cannot be a system property. Put it into a file that includes application.conf,"
                  + " and name that: withJvmOptions(\"-Dconfig.resource=test.conf\")")
              .formatted(path, value.render(ConfigRenderOptions.concise())));
    }
    if (value instanceof ConfigList list) {
      for (int i = 0; i < list.size(); i++) {
        add(path + "." + i, list.get(i), options);
      }
    } else if (value instanceof ConfigObject object) {
      object
          .toConfig()
          .entrySet()
          .forEach(it -> add(path + "." + it.getKey(), it.getValue(), options));
    } else {
      options.add("-D" + String.join(".", keys) + "=" + value.unwrapped());
    }
  }
}
