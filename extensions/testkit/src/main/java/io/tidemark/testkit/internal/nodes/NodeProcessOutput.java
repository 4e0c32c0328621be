package io.tidemark.testkit.internal.nodes;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.FileInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.util.List;

/**
 * Reads the console output of a node's current process in a multi-JVM test. A restarted node
 * appends to the same log file, so this record skips what earlier processes have written.
 *
 * @param startPosition the file's size in bytes when the process started
 */
public record NodeProcessOutput(Path file, long startPosition) {
  private static final int LAST_LINES = 25;

  static NodeProcessOutput atEndOf(Path file) {
    return new NodeProcessOutput(file, file.toFile().length());
  }

  public String text() {
    try (InputStream in = new FileInputStream(file.toFile())) {
      in.skipNBytes(startPosition);
      return new String(in.readAllBytes(), UTF_8);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /**
   * Returns the last lines of the output for an error message, without the frames of stack traces.
   */
  @Override
  public String toString() {
    List<String> lines = text().lines().filter(it -> !it.startsWith("\tat ")).toList();
    return "the end of %s:%n%s"
        .formatted(
            file,
            String.join("\n", lines.subList(Math.max(0, lines.size() - LAST_LINES), lines.size())));
  }
}
