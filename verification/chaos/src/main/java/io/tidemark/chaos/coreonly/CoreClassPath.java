package io.tidemark.chaos.coreonly;

import ch.qos.logback.classic.LoggerContext;
import ch.qos.logback.core.Appender;
import io.tidemark.bench.harness.JvmCounters;
import io.tidemark.bench.harness.NodeCounters;
import io.tidemark.chaos.fault.ShutdownRecorder;
import io.tidemark.internal.cli.Main;
import io.tidemark.testkit.internal.faults.FaultInjectionAgent;
import java.io.File;
import java.io.IOException;
import java.net.URISyntaxException;
import java.nio.file.FileSystem;
import java.nio.file.FileSystems;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;

/**
 * Builds the class path of a {@link CoreNode}. Tidemark's optional modules take effect merely by
 * being on the class path, so a test of the core alone cannot give its nodes its own class path.
 *
 * <p>The libraries are those that Maven resolves for {@code tidemark-cluster-config}, which this
 * module's POM copies to {@code target/core-lib}, and Logback. The few classes that start a node,
 * inject its faults and measure it are copied out of their modules, so that nothing else of those
 * modules comes with them.
 */
final class CoreClassPath {
  static final String CONFIGURATION = "core-node.conf";
  static final String LOGGING_CONFIGURATION = "tidemark-logback.xml";

  private CoreClassPath() {}

  /** Copies the test's own classes to a new directory, and returns the complete class path. */
  static String create(Path directory) throws IOException {
    Path libraries = locationOf(CoreNode.class).resolveSibling("core-lib");
    if (!Files.isDirectory(libraries)) {
      throw new IllegalStateException(
          "--core-only needs the core's libraries in %s, which is missing; build it with 'mvn -DskipTests package -pl verification/chaos -am'"
              .formatted(libraries));
    }
    for (Class<?> type :
        List.of(CoreNode.class, ShutdownRecorder.class, NodeCounters.class, JvmCounters.class)) {
      copy(type, type.getName().replace('.', '/'), directory);
    }
    Class<?> agent = FaultInjectionAgent.class;
    copy(agent, agent.getPackageName().replace('.', '/') + "/", directory);
    copy(CoreNode.class, CONFIGURATION, directory);
    copy(Main.class, LOGGING_CONFIGURATION, directory);
    return String.join(
        File.pathSeparator,
        directory.toString(),
        libraries + File.separator + "*",
        locationOf(LoggerContext.class).toString(),
        locationOf(Appender.class).toString());
  }

  /** Copies the files whose paths have the prefix, from the jar or directory that has the class. */
  private static void copy(Class<?> type, String prefix, Path target) throws IOException {
    Path location = locationOf(type);
    if (Files.isDirectory(location)) {
      copyFiles(location, prefix, target);
      return;
    }
    try (FileSystem jar = FileSystems.newFileSystem(location)) {
      copyFiles(jar.getPath("/"), prefix, target);
    }
  }

  private static void copyFiles(Path root, String prefix, Path target) throws IOException {
    try (Stream<Path> files = Files.walk(root)) {
      for (Path file : files.filter(Files::isRegularFile).toList()) {
        String name = root.relativize(file).toString();
        if (name.startsWith(prefix)) {
          Files.createDirectories(target.resolve(name).getParent());
          Files.copy(file, target.resolve(name));
        }
      }
    }
  }

  private static Path locationOf(Class<?> type) throws IOException {
    try {
      return Path.of(type.getProtectionDomain().getCodeSource().getLocation().toURI());
    } catch (URISyntaxException e) {
      throw new IOException("cannot find the jar or directory of " + type.getName(), e);
    }
  }
}
