package io.tidemark.processes;

import io.tidemark.internal.cli.ClassArchiveTrainingRun;
import io.tidemark.internal.cli.local.TemporaryDirectories;
import io.tidemark.jvm.JavaCommand;
import java.io.File;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.channels.FileLock;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.FileTime;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.spi.ToolProvider;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * How tests start other JVMs. These begin with an archive of the classes that a node loads, which
 * saves a third of their processor time. The first test that needs the archive makes it.
 */
public final class ForkedJava {
  private static final Path DIR = Path.of("target", "class-archive").toAbsolutePath();
  private static final Path ARCHIVE = DIR.resolve("node.jsa");

  /** Only guards against a hang. The dump has taken two minutes beside other tests. */
  private static final long TIMEOUT_SECONDS = 600;

  private ForkedJava() {}

  /**
   * The command of a JVM as in production, up to its main class: test kits are of another Akka
   * version, which nodes reject.
   */
  public static List<String> production() throws IOException, InterruptedException {
    makeOnce();
    List<String> command = JavaCommand.quickStart();
    command.addAll(
        List.of("-XX:SharedArchiveFile=" + ARCHIVE, "-Xlog:cds=off", "-cp", archivePath()));
    return command;
  }

  /** The same with the JVM's own choice of compilers and collector, for measurements. */
  public static List<String> fullSpeed() {
    return List.of(JavaCommand.JAVA, "-cp", productionClassPath());
  }

  /** This JVM's class path without test classes and Akka's test kits. */
  public static String productionClassPath() {
    return productionEntries().map(Path::toString).collect(Collectors.joining(File.pathSeparator));
  }

  /**
   * Like {@link #production}, with test classes and test kits. It uses the archive only if another
   * test has made it, because making it takes longer than a single test saves.
   */
  public static List<String> tests() throws IOException, InterruptedException {
    List<String> command;
    if (isCurrent()) {
      String all = System.getProperty("java.class.path");
      command = production();
      command.add(command.remove(command.size() - 1) + File.pathSeparator + all);
    } else {
      command = JavaCommand.likeThisJvm();
    }
    command.add(1, JavaCommand.LOGGER_STARTUP_TIMEOUT);
    return command;
  }

  /** Several JVMs run tests: one makes the archive, and the others wait for it. */
  private static synchronized void makeOnce() throws IOException, InterruptedException {
    if (isCurrent()) {
      return;
    }
    Files.createDirectories(DIR);
    try (FileChannel channel =
            FileChannel.open(
                DIR.resolve("lock"), StandardOpenOption.CREATE, StandardOpenOption.WRITE);
        FileLock lock = channel.lock()) {
      if (lock.isValid() && !isCurrent()) {
        make();
      }
    }
  }

  /** Whether it was made of the classes that are there now. */
  private static boolean isCurrent() throws IOException {
    if (!Files.exists(ARCHIVE)) {
      return false;
    }
    FileTime made = Files.getLastModifiedTime(ARCHIVE);
    for (Path directory : productionEntries().filter(Files::isDirectory).toList()) {
      try (Stream<Path> classes = Files.walk(directory)) {
        if (!Files.exists(jarOf(directory))
            || classes.anyMatch(it -> it.toFile().lastModified() > made.toMillis())) {
          return false;
        }
      }
    }
    return true;
  }

  private static void make() throws IOException, InterruptedException {
    for (Path directory : productionEntries().filter(Files::isDirectory).toList()) {
      ToolProvider jar = ToolProvider.findFirst("jar").orElseThrow();
      String[] options = {"cf0", jarOf(directory).toString(), "-C", directory.toString(), "."};
      if (jar.run(System.out, System.err, options) != 0) {
        throw new IOException("cannot pack " + directory);
      }
    }
    Path unfinished = DIR.resolve("unfinished.jsa");
    Path nodes = Files.createTempDirectory(DIR, "nodes");
    Path list = DIR.resolve("classes.txt");
    // The run would fail if it used this setting, which stands for those of a real node.
    String foreign = "-Dtidemark.storage.directory=" + list.resolve("unusable");
    run(
        "-XX:DumpLoadedClassList=" + list,
        foreign,
        ClassArchiveTrainingRun.class.getName(),
        nodes.toString());
    // Java has crashed on a list that had a lambda twice.
    Files.write(list, Files.readAllLines(list).stream().distinct().toList());
    run("-Xshare:dump", "-XX:SharedClassListFile=" + list, "-XX:SharedArchiveFile=" + unfinished);
    TemporaryDirectories.delete(nodes);
    Files.move(unfinished, ARCHIVE, StandardCopyOption.REPLACE_EXISTING);
  }

  private static void run(String... arguments) throws IOException, InterruptedException {
    Path log = DIR.resolve("java.log");
    List<String> command = JavaCommand.quickStart();
    command.addAll(List.of("-cp", archivePath()));
    command.addAll(List.of(arguments));
    Process process =
        new ProcessBuilder(command).redirectErrorStream(true).redirectOutput(log.toFile()).start();
    try {
      if (!process.waitFor(TIMEOUT_SECONDS, TimeUnit.SECONDS) || process.exitValue() != 0) {
        throw new IOException("cannot make the class archive: " + Files.readString(log));
      }
    } finally {
      process.destroyForcibly();
    }
  }

  private static String archivePath() {
    return productionEntries()
        .map(entry -> Files.isDirectory(entry) ? jarOf(entry) : entry)
        .map(Path::toString)
        .collect(Collectors.joining(File.pathSeparator));
  }

  private static Stream<Path> productionEntries() {
    return Arrays.stream(System.getProperty("java.class.path").split(File.pathSeparator))
        .map(Path::of)
        .filter(entry -> !entry.endsWith("test-classes"))
        .filter(entry -> !entry.getFileName().toString().endsWith("-tests.jar"))
        .filter(entry -> !entry.getFileName().toString().matches(".*testkit(-typed)?_.*"));
  }

  /** An archive knows classes of jars only. */
  private static Path jarOf(Path classes) {
    return DIR.resolve("classes-%08x.jar".formatted(classes.hashCode()));
  }
}
