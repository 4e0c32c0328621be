package io.tidemark.editions;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.tidemark.cluster.internal.FreePorts;
import io.tidemark.jvm.JavaCommand;
import io.tidemark.jvm.ProjectTree;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Installs all editions as a user does, and runs build tools against the result.
 *
 * <p>The editions are built in a copy of the sources, because other tests are using the jars of
 * this build. They are installed into a private repository, so that the tests neither change nor
 * depend on a Tidemark that the developer has installed.
 */
final class InstalledEditions {
  private static final String QUICK_JVM = "-XX:TieredStopAtLevel=1 -XX:+UseSerialGC";

  private final Path sources;

  /**
   * Has only a link to Tidemark, because sbt and Gradle keep other libraries in their own caches.
   */
  private final Path repository;

  /** Has Tidemark, and links to the libraries that Maven has already downloaded. */
  private final Path repositoryForMaven;

  InstalledEditions(Path directory) throws IOException, InterruptedException {
    sources = directory.resolve("sources");
    repository = directory.resolve("repository");
    repositoryForMaven = directory.resolve("repository-for-maven");
    copySources();
    linkRepositories();

    String modules =
        ProjectTree.publishedModules().stream()
            .filter(module -> !module.name().equals("tools"))
            .map(module -> ProjectTree.ROOT.relativize(module.folder()).toString())
            .collect(Collectors.joining(","));
    run(sources, "mvn", "-B", "-q", "install", "-Dmaven.test.skip", "-pl", modules);
    run(sources, sources.resolve("distribution/pekko/install").toString());
  }

  private void copySources() throws IOException {
    for (Path file : ProjectTree.filesBelow(ProjectTree.ROOT).toList()) {
      Path copy = sources.resolve(ProjectTree.ROOT.relativize(file));
      Files.createDirectories(copy.getParent());
      Files.copy(file, copy, StandardCopyOption.COPY_ATTRIBUTES);
    }
  }

  private void linkRepositories() throws IOException {
    String usual = System.getProperty("user.home") + "/.m2/repository";
    Path downloads = Path.of(System.getProperty("localRepository", usual));
    linkEntries(downloads, repositoryForMaven, "io");
    linkEntries(downloads.resolve("io"), repositoryForMaven.resolve("io"), "tidemark");
    Files.createSymbolicLink(
        Files.createDirectories(repository.resolve("io")).resolve("tidemark"),
        Files.createDirectories(repositoryForMaven.resolve("io/tidemark")));
  }

  private static void linkEntries(Path from, Path to, String except) throws IOException {
    Files.createDirectories(to);
    try (Stream<Path> entries = Files.list(from)) {
      for (Path entry : entries.filter(it -> !it.endsWith(except)).toList()) {
        Files.createSymbolicLink(to.resolve(entry.getFileName()), entry);
      }
    }
  }

  /** Returns a file of the test application, with the names of the given edition. */
  Path applicationFile(String edition, String name) {
    Path root = edition.equals("akka") ? sources : sources.resolve("target/" + edition);
    return root.resolve("verification/system-tests/build-tools").resolve(name);
  }

  /** Returns the jar of a module of the edition for Akka in the private repository. */
  Path installedJar(String artifact) throws IOException {
    try (Stream<Path> files = Files.walk(repositoryForMaven.resolve("io/tidemark/" + artifact))) {
      return files.filter(file -> file.toString().endsWith(".jar")).findAny().orElseThrow();
    }
  }

  /** Builds a module of the edition for Akka again, without installing it. */
  void rebuild(String module) throws IOException, InterruptedException {
    run(sources, "mvn", "-B", "-q", "package", "-Dmaven.test.skip", "-pl", module);
  }

  /** Runs a command, which must succeed, and returns its output. */
  String run(Path directory, String... command) throws IOException, InterruptedException {
    Path log = Files.createTempFile(sources.getParent(), "command", ".log");
    ProcessBuilder builder = new ProcessBuilder(command).directory(directory.toFile());
    Map<String, String> environment = builder.environment();
    environment.remove("TIDEMARK_STRICT");
    environment.put("APPLICATION_PORT", FreePorts.find(1).get(0).toString());
    environment.put("MAVEN_OPTS", QUICK_JVM + " -Dmaven.repo.local=" + repositoryForMaven);
    environment.put("JAVA_OPTS", QUICK_JVM + " -Dmaven.repo.local=" + repository);

    Process process = builder.redirectErrorStream(true).redirectOutput(log.toFile()).start();
    try {
      process.getOutputStream().close();
      boolean succeeded = process.waitFor(15, TimeUnit.MINUTES) && process.exitValue() == 0;
      String output = new String(Files.readAllBytes(log), UTF_8);
      String report = "%s in %s:%n%s".formatted(String.join(" ", command), directory, output);
      System.out.println(report);
      assertThat(succeeded).withFailMessage("Failed: %s", report).isTrue();
      return output;
    } finally {
      process.descendants().forEach(ProcessHandle::destroyForcibly);
      process.destroyForcibly();
    }
  }

  /** Runs the test application on the class path that a build below the given root has resolved. */
  String compileAndRun(Path root, TestedVersion tested, String main)
      throws IOException, InterruptedException {
    Path project = root.resolve(tested.name());
    Files.copy(
        applicationFile(tested.edition(), "application.conf"), project.resolve("application.conf"));
    String classPath = "." + File.pathSeparator + ProjectTree.read(project.resolve("jars"));
    List<String> javac =
        new ArrayList<>(
            List.of(
                JavaCommand.JAVA + "c",
                "-J-XX:TieredStopAtLevel=1",
                "-proc:none",
                "-cp",
                classPath,
                "-d",
                "."));
    Stream.of("JsonSerializable", "Application", main)
        .distinct()
        .forEach(name -> javac.add(applicationFile(tested.edition(), name + ".java").toString()));

    run(project, javac.toArray(String[]::new));
    return runJava(project, classPath, "shop." + main, tested.jvmOptions());
  }

  String runJava(Path project, String classPath, String main, List<String> options)
      throws IOException, InterruptedException {
    List<String> command =
        new ArrayList<>(List.of(JavaCommand.JAVA, "-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC"));
    command.addAll(options);
    command.addAll(List.of("-cp", classPath, main));
    return run(project, command.toArray(String[]::new));
  }

  String runSbt(Path project, String task) throws IOException, InterruptedException {
    return run(
        project, "sbt", "--batch", "-Dsbt.server.autostart=false", "-Dsbt.color=false", task);
  }

  String runGradle(Path project, String task) throws IOException, InterruptedException {
    return run(
        project,
        "gradle",
        "--no-daemon",
        "-Dorg.gradle.jvmargs=-XX:TieredStopAtLevel=1 -XX:+UseSerialGC",
        task);
  }

  /** Checks the output of the test application. */
  static void assertHasRun(String output, String version) {
    assertThat(output)
        .contains(
            "Version: " + version,
            "Balance: 5",
            "Durable state: 7",
            "Query: Deposit[account=anna, amount=5]",
            "Changed: LatestDeposit|bob");
  }

  static void write(Path file, String text) throws IOException {
    Files.createDirectories(file.getParent());
    Files.writeString(file, text);
  }

  static boolean isInstalled(String program) {
    return Stream.of(System.getenv("PATH").split(File.pathSeparator))
        .anyMatch(folder -> Files.isExecutable(Path.of(folder, program)));
  }
}
