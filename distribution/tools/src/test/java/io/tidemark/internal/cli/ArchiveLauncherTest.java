package io.tidemark.internal.cli;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.tidemark.jvm.ProjectTree;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.time.Instant;
import java.util.spi.ToolProvider;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.DisabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/** Runs the script of a release with the real Java, and with a command that prints one record. */
@Tag("long")
@DisabledOnOs(value = OS.WINDOWS, disabledReason = "The launcher is a Bash script")
class ArchiveLauncherTest {
  private static final String MAIN =
      """
      package io.tidemark.internal.cli;
      class Main { void main() { IO.println("record"); } }
      """;

  /** The script deletes a class archive that is much smaller than that of a real command. */
  private static final long CLASS_ARCHIVE_BYTES = 30 << 20;

  @TempDir private Path home;
  private Path jar;

  @BeforeEach
  void unpackRelease() throws IOException {
    Path script = Files.createDirectory(home.resolve("bin")).resolve("tidemark");
    Files.copy(ProjectTree.path("distribution/tools/archive/tidemark"), script);
    jar = Files.createDirectory(home.resolve("lib")).resolve("tools.jar");
    Path source = Files.writeString(home.resolve("Main.java"), MAIN);
    runTool("javac", "-proc:none", "-d", home.toString(), source.toString());
    runTool("jar", "cf", jar.toString(), "-C", home.toString(), "io");
  }

  @Test
  void a_stale_class_archive_adds_no_line_to_the_records() throws Exception {
    assertThat(consume("")).isEqualTo("record\n");
    var classArchive = home.resolve("lib/consume.jsa").toFile();
    classArchive.setWritable(true);
    try (var file = new RandomAccessFile(classArchive, "rw")) {
      file.setLength(CLASS_ARCHIVE_BYTES);
    }
    Files.setLastModifiedTime(jar, FileTime.from(Instant.EPOCH));

    assertThat(consume("")).isEqualTo("record\n");
    assertThat(home.resolve("errors")).content().doesNotContain("warning");
  }

  @Test
  void a_warning_of_java_goes_to_standard_error() throws Exception {
    assertThat(consume("-XX:+UseSerialGC -Xmx40m")).isEqualTo("record\n");
    assertThat(home.resolve("errors")).content().contains("[warning]");
  }

  private String consume(String javaOptions) throws Exception {
    var launcher = new ProcessBuilder("bash", home.resolve("bin/tidemark").toString(), "consume");
    launcher.environment().put("JAVA_HOME", System.getProperty("java.home"));
    launcher.environment().put("JDK_JAVA_OPTIONS", javaOptions);
    launcher.environment().put("LC_ALL", "C");
    Process process = launcher.redirectError(home.resolve("errors").toFile()).start();
    String output = new String(process.getInputStream().readAllBytes(), UTF_8);
    assertThat(process.waitFor()).as(Files.readString(home.resolve("errors"))).isZero();
    return output;
  }

  private static void runTool(String name, String... arguments) {
    var tool = ToolProvider.findFirst(name).orElseThrow();
    assertThat(tool.run(System.out, System.err, arguments)).isZero();
  }
}
