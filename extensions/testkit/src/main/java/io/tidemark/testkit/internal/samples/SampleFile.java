package io.tidemark.testkit.internal.samples;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.tidemark.machines.internal.core.model.Payload;
import io.tidemark.testkit.internal.samples.SampleRecorder.Sample;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Base64;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Maintains the file with which {@code MachineTestKit} checks that an application can still read
 * the data of its earlier releases. Each line is a sample, that is, a serialized state, command,
 * event or other value that a test run has recorded. This class verifies all lines with the current
 * code, and then appends new samples.
 *
 * <p>Existing lines are never changed. A state machine type's samples are appended only if the type
 * has a new schema version or they contain a class that the file lacks, so timestamps and random
 * IDs do not modify the file in every run.
 */
public final class SampleFile {
  /**
   * A line with tab-separated columns.
   *
   * @param contents describes a binary sample, which is written as Base64; empty for JSON
   */
  private record Line(String machineType, int version, Sample sample, String contents) {
    static Line parse(String text) {
      String[] columns = (text + "\t".repeat(5)).split("\t", -1);
      byte[] bytes =
          columns[5].isEmpty()
              ? columns[4].getBytes(UTF_8)
              : Base64.getDecoder().decode(columns[4]);
      Sample sample = new Sample(columns[2], new Payload(columns[3], ByteBuffer.wrap(bytes)));
      return new Line(columns[0], Integer.parseInt(columns[1]), sample, columns[5]);
    }

    /**
     * Identifies the schema version, kind and classes that this line covers, regardless of its
     * value.
     */
    String coverageKey() {
      return machineType + ' ' + version + ' ' + sample.coverageKey();
    }

    String text() {
      ByteBuffer bytes = sample.payload().bytes().duplicate();
      CharSequence body =
          UTF_8.decode(contents.isEmpty() ? bytes : Base64.getEncoder().encode(bytes));
      return String.join(
              "\t",
              machineType,
              Integer.toString(version),
              sample.kind(),
              sample.payload().type(),
              body,
              contents)
          .stripTrailing();
    }
  }

  private SampleFile() {}

  /**
   * Verifies the file's samples with the current code, and appends newly recorded samples.
   *
   * @param readers the reader for each state machine type, by the type's name
   */
  public static void verifyAndExtend(Path file, Map<String, SampleReader<?>> readers) {
    try {
      List<String> storedLines = Files.exists(file) ? Files.readAllLines(file) : List.of();
      Set<String> coveredKeys = verifyLines(file, storedLines, readers);
      List<String> allLines = new ArrayList<>(storedLines);
      readers.forEach(
          (typeName, reader) -> {
            List<Line> recorded = recordedLines(typeName, reader);
            if (!recorded.stream().map(Line::coverageKey).allMatch(coveredKeys::contains)) {
              recorded.forEach(it -> allLines.add(it.text()));
            }
          });
      if (allLines.size() > storedLines.size()) {
        Files.createDirectories(file.toAbsolutePath().getParent());
        Files.writeString(file, String.join("\n", allLines) + '\n');
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private static List<Line> recordedLines(String typeName, SampleReader<?> reader) {
    List<Line> lines = new ArrayList<>();
    for (Sample sample : reader.recorder.samples()) {
      String contents = reader.read(sample);
      lines.add(
          new Line(
              typeName, reader.version(), sample, sample.usesAkkaSerializer() ? contents : ""));
    }
    return lines;
  }

  /**
   * Checks every line with the current code, and returns keys for the versions and classes that the
   * file already covers.
   */
  private static Set<String> verifyLines(
      Path file, List<String> lines, Map<String, SampleReader<?>> readers) {
    Set<String> coveredKeys = new HashSet<>();
    for (int i = 0; i < lines.size(); i++) {
      try {
        if (!lines.get(i).isBlank()) {
          Line line = Line.parse(lines.get(i));
          verifyLine(line, readers.get(line.machineType()));
          coveredKeys.add(line.coverageKey());
        }
      } catch (RuntimeException e) {
        throw new AssertionError(
            "The current code does not read line %s of %s as it was written: %s%n%s"
                .formatted(i + 1, file, e.getMessage(), lines.get(i)),
            e);
      }
    }
    return coveredKeys;
  }

  private static void verifyLine(Line line, @Nullable SampleReader<?> reader) {
    if (reader == null) {
      throw new IllegalArgumentException(
          "the kit has no type '%s'; add it to MachineTestKit.of, or delete its lines"
              .formatted(line.machineType()));
    }
    String contents = reader.read(line.sample());
    // Unlike the JSON codec, another serializer may silently ignore what it does not understand.
    if (line.version() == reader.version() && line.sample().usesAkkaSerializer()) {
      reader.requireSame("its serializer reads", contents, line.contents());
    }
  }
}
