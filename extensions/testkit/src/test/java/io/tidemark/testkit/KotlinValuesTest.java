package io.tidemark.testkit;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Compiles and runs a Kotlin program that stores Kotlin's values and those of popular libraries.
 * The test asks Maven for the compiler and the libraries, so that no other build downloads them.
 */
@Tag("long")
@Tag("state-machines")
class KotlinValuesTest {
  private static final Path SOURCES = Path.of("src/test/kotlin").toAbsolutePath();
  private static final String JAVA =
      Path.of(System.getProperty("java.home"), "bin", "java").toString();
  private static final String QUICK_START = "-XX:TieredStopAtLevel=1";

  @TempDir Path directory;

  @Test
  void kotlin_values_survive_a_round_trip_or_are_rejected_with_advice() throws Exception {
    Files.copy(SOURCES.resolve("dependencies.xml"), directory.resolve("pom.xml"));
    run(
        "mvn",
        "-B",
        "-q",
        "org.apache.maven.plugins:maven-dependency-plugin:3.11.0:build-classpath",
        "-Dmdep.outputFile=libraries.txt");
    String libraries = Files.readString(directory.resolve("libraries.txt")).strip();
    String all =
        String.join(File.pathSeparator, System.getProperty("java.class.path"), libraries, ".");

    run(
        JAVA,
        QUICK_START,
        "-cp",
        libraries,
        "org.jetbrains.kotlin.cli.jvm.K2JVMCompiler",
        "-no-stdlib",
        "-nowarn",
        "-jvm-target",
        "25",
        "-cp",
        all,
        "-d",
        ".",
        SOURCES.resolve("Values.kt").toString());

    run(JAVA, QUICK_START, "-cp", all, "ValuesKt");
  }

  private void run(String... command) throws IOException, InterruptedException {
    Path output = directory.resolve("output.txt");
    Process process =
        new ProcessBuilder(command)
            .directory(directory.toFile())
            .redirectErrorStream(true)
            .redirectOutput(output.toFile())
            .start();
    try {
      boolean hasSucceeded = process.waitFor(10, TimeUnit.MINUTES) && process.exitValue() == 0;
      assertThat(hasSucceeded).as("%s printed:%n%s", command[0], Files.readString(output)).isTrue();
    } finally {
      process.destroyForcibly();
    }
  }
}
