package io.tidemark.kubernetes;

import static org.assertj.core.api.Assertions.assertThat;

import io.tidemark.jvm.ProjectTree;
import io.tidemark.processes.ForkedJava;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.function.UnaryOperator;
import java.util.spi.ToolProvider;

/**
 * Stands for a container image of the example: the command that starts the compiled application.
 *
 * <p>Five JVMs must fit on two cores, so the JVM starts like those of other tests, with a class
 * archive and without the optimizing compiler and bytecode verification, unless {@link
 * Options#FULL_JVM} is set.
 */
record Image(List<String> command) {
  private static final Path EXAMPLE = ProjectTree.path("examples/kubernetes");
  private static final Path TUTORIAL = ProjectTree.path("examples/tutorial");

  /** Akka's Jackson serializer, which the POM keeps off the class path of all other tests. */
  private static final Path FURTHER_LIBRARIES = Path.of("target", "example-libraries");

  static Image ofExample(Path directory) throws Exception {
    return build(directory.resolve("release"), UnaryOperator.identity(), Options.FULL_JVM);
  }

  /** Builds the example so that it starts like the real image, whatever the options say. */
  static Image withFullJvm(Path directory) throws Exception {
    return build(directory.resolve("release"), UnaryOperator.identity(), /* isFullJvm= */ true);
  }

  /**
   * Builds a bad release, whose startup never gets as far as its state machine type, but whose
   * process keeps running.
   */
  static Image withoutStateMachines(Path directory) throws Exception {
    String registration = "Machines.get(system).init(Show.TYPE)";
    assertThat(TUTORIAL.resolve("src/main/java/tickets/BoxOffice.java"))
        .content()
        .contains(registration);
    return build(
        directory.resolve("bad-release"),
        source ->
            source.replace(registration, "null").replace("node.markApplicationStarted();", ""),
        Options.FULL_JVM);
  }

  private static Image build(Path directory, UnaryOperator<String> edit, boolean isFullJvm)
      throws Exception {
    Files.createDirectories(directory);
    compile(directory, edit);
    copyWitness(directory);

    List<String> command =
        new ArrayList<>(isFullJvm ? ForkedJava.fullSpeed() : ForkedJava.production());
    String tidemark = command.remove(command.size() - 1);
    command.add(
        String.join(
            File.pathSeparator,
            tidemark,
            FURTHER_LIBRARIES.toAbsolutePath() + "/*",
            EXAMPLE.resolve("src/main/resources").toString(),
            directory.toString()));
    // Another module on this class path has a file of the same name.
    command.add("-Dlogback.configurationFile=" + EXAMPLE.resolve("src/main/resources/logback.xml"));
    if (!isFullJvm) {
      command.addAll(List.of("-XX:+UnlockDiagnosticVMOptions", "-XX:-BytecodeVerificationRemote"));
    }
    command.add("-Dakka.extensions.0=" + Witness.class.getName());
    command.add("tickets.TicketPod");
    return new Image(command);
  }

  private static void compile(Path directory, UnaryOperator<String> edit) throws IOException {
    List<String> arguments = new ArrayList<>(List.of("-proc:none", "-d", directory.toString()));
    arguments.addAll(List.of("-cp", ForkedJava.productionClassPath()));
    for (Path project : List.of(TUTORIAL, EXAMPLE)) {
      for (Path source : ProjectTree.filesBelow(project.resolve("src/main/java")).toList()) {
        Path copy = directory.resolve(source.getFileName());
        arguments.add(Files.writeString(copy, edit.apply(Files.readString(source))).toString());
      }
    }
    ToolProvider javac = ToolProvider.findFirst("javac").orElseThrow();
    assertThat(javac.run(System.out, System.err, arguments.toArray(String[]::new))).isZero();
  }

  /** The other test classes and their resources, such as a log configuration, stay outside. */
  private static void copyWitness(Path directory) throws IOException {
    String file = Witness.class.getName().replace('.', '/') + ".class";
    Files.createDirectories(directory.resolve(file).getParent());
    Files.copy(Path.of("target", "test-classes", file), directory.resolve(file));
  }
}
