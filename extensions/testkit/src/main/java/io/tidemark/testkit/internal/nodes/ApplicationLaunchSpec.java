package io.tidemark.testkit.internal.nodes;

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
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.function.IntFunction;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Describes how the multi-JVM test kit, {@code TidemarkProcesses}, launches the application under
 * test in each node's JVM: its main class, arguments, JVM options and class path.
 *
 * @param ports the names of the settings for which each node is given a free port
 * @param seedSystem the actor system's name if the application joins through seed nodes, or null
 * @param release class path entries that precede the test's own, to run another build of the
 *     application
 */
public record ApplicationLaunchSpec(
    Class<?> main,
    IntFunction<List<String>> arguments,
    List<String> jvmOptions,
    List<String> ports,
    @Nullable String seedSystem,
    List<Path> release) {

  /**
   * Creates a specification with no arguments or options, after checking that the class has a main
   * method. For a Scala object, it uses the class with the static forwarders.
   */
  public static ApplicationLaunchSpec of(Class<?> main) {
    try {
      String name = main.getName().replaceFirst("\\$$", "");
      Class<?> launchedClass = Class.forName(name, false, main.getClassLoader());
      // Java's launcher also accepts a method that is not public or has no parameter.
      if (Stream.of(launchedClass.getMethods(), launchedClass.getDeclaredMethods())
          .flatMap(Stream::of)
          .noneMatch(it -> it.getName().equals("main"))) {
        throw new NoSuchMethodException("main");
      }
      return new ApplicationLaunchSpec(
          launchedClass,
          /* arguments= */ id -> List.of(),
          /* jvmOptions= */ List.of(),
          /* ports= */ List.of(),
          /* seedSystem= */ null,
          /* release= */ List.of());
    } catch (ReflectiveOperationException e) {
      throw new IllegalArgumentException(
          main.getName() + " has no method main; name the application's main class", e);
    }
  }

  public ApplicationLaunchSpec withArguments(IntFunction<List<String>> argumentsByNode) {
    return new ApplicationLaunchSpec(main, argumentsByNode, jvmOptions, ports, seedSystem, release);
  }

  public ApplicationLaunchSpec plusJvmOptions(String... additional) {
    return new ApplicationLaunchSpec(
        main, arguments, concat(jvmOptions, additional), ports, seedSystem, release);
  }

  public ApplicationLaunchSpec plusPort(String setting) {
    return new ApplicationLaunchSpec(
        main, arguments, jvmOptions, concat(ports, setting), seedSystem, release);
  }

  public ApplicationLaunchSpec withSeedSystem(String name) {
    return new ApplicationLaunchSpec(main, arguments, jvmOptions, ports, name, release);
  }

  /**
   * Sets the class path entries of another release. They must exist, because the JVM would ignore a
   * missing entry and silently run the test's own classes instead.
   */
  public ApplicationLaunchSpec withRelease(Path... entries) {
    for (Path entry : entries) {
      if (!Files.exists(entry)) {
        throw new IllegalArgumentException(
            entry.toAbsolutePath() + " does not exist; build the release first");
      }
    }
    return new ApplicationLaunchSpec(
        main, arguments, jvmOptions, ports, seedSystem, List.of(entries));
  }

  private static List<String> concat(List<String> existing, String... additional) {
    return Stream.concat(existing.stream(), List.of(additional).stream()).toList();
  }

  /**
   * Returns a node's class path, in which the entries of the chosen release precede those of the
   * test.
   */
  public String classPath() {
    Set<String> entries = new LinkedHashSet<>();
    release.forEach(it -> entries.add(it.toString()));
    // Some build tools, such as sbt, load tests with a class loader of their own.
    for (ClassLoader loader = main.getClassLoader(); loader != null; loader = loader.getParent()) {
      if (loader instanceof URLClassLoader urlLoader) {
        for (URL url : urlLoader.getURLs()) {
          entries.add(pathOf(url));
        }
      }
    }
    entries.add(System.getProperty("java.class.path"));
    return String.join(File.pathSeparator, entries);
  }

  /**
   * Returns the path of this JVM's executable and the options common to all nodes, without a class
   * path.
   */
  public static List<String> javaCommand() {
    return List.of(
        Path.of(System.getProperty("java.home"), "bin", "java").toString(),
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
   * Converts settings to system property options, which override the application's configuration
   * whichever file it is loaded from.
   *
   * @throws IllegalArgumentException if a system property cannot express a setting
   */
  static List<String> toSystemProperties(Config settings) {
    List<String> options = new ArrayList<>();
    settings
        .resolve()
        .entrySet()
        .forEach(it -> addSystemProperties(it.getKey(), it.getValue(), options));
    return options.stream().sorted().toList();
  }

  /**
   * Adds the {@code -D} options for one setting. A list or object needs an option for each element.
   */
  private static void addSystemProperties(String path, ConfigValue value, List<String> options) {
    // Check the unquoted keys. A path quotes every key that is not a plain word, but only dots and
    // equals signs cannot be expressed in a system property's name.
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
        addSystemProperties(path + "." + i, list.get(i), options);
      }
    } else if (value instanceof ConfigObject object) {
      object
          .toConfig()
          .entrySet()
          .forEach(it -> addSystemProperties(path + "." + it.getKey(), it.getValue(), options));
    } else {
      options.add("-D" + String.join(".", keys) + "=" + value.unwrapped());
    }
  }
}
