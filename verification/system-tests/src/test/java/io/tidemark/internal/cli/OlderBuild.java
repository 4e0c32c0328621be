package io.tidemark.internal.cli;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.tidemark.internal.version.BuildVersion;
import io.tidemark.jvm.ProjectTree;
import java.io.ByteArrayOutputStream;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import javax.tools.ToolProvider;

/**
 * A build without the latest feature level, which needs no history of the repository. It is
 * compiled from these sources, with a lower limit, and with decoders that lack that level's kinds.
 */
final class OlderBuild {
  static final int LEVEL = BuildVersion.CURRENT.maxLevel() - 1;
  static final String VERSION = "0.0.0-level-" + LEVEL;

  private OlderBuild() {}

  /** Returns its class path: the classes that differ, and then all others. */
  static String compile(Path dir, String classPath) throws IOException {
    Map<Path, String> sources = sources();
    String kinds =
        sources.values().stream()
            .flatMap(
                text ->
                    Pattern.compile(
                            "@SinceFeatureLevel\\(%s\\)\\s+record (\\w+)".formatted(LEVEL + 1))
                        .matcher(text)
                        .results())
            .map(it -> it.group(1))
            .collect(Collectors.joining("|"));
    Path classes = dir.resolve("classes");
    List<String> arguments =
        new ArrayList<>(
            List.of(
                "-proc:none",
                "-nowarn",
                "-encoding",
                "UTF-8",
                "-cp",
                classPath,
                "-d",
                classes.toString()));
    for (Map.Entry<Path, String> source : sources.entrySet()) {
      String older =
          source
              .getValue()
              .replaceAll(
                  "@JsonSubTypes\\.Type\\(\\s*value = [\\w.]*\\b(%s)\\.class,[^)]*\\),?"
                      .formatted(kinds),
                  "")
              .replace(
                  "static final int MAX = %s;".formatted(LEVEL + 1),
                  "static final int MAX = %s;".formatted(LEVEL));
      // The compiler has copied the limit into BuildVersion.
      if (!older.equals(source.getValue())
          || source.getKey().endsWith("version/BuildVersion.java")) {
        arguments.add(
            Files.writeString(dir.resolve(source.getKey().getFileName()), older).toString());
      }
    }
    ByteArrayOutputStream errors = new ByteArrayOutputStream();
    int code =
        ToolProvider.getSystemJavaCompiler()
            .run(null, errors, errors, arguments.toArray(String[]::new));
    assertEquals(0, code, errors::toString);
    Files.writeString(classes.resolve("io/tidemark/internal/version/version.txt"), VERSION);
    return classes + File.pathSeparator + classPath;
  }

  private static Map<Path, String> sources() throws IOException {
    Map<Path, String> sources = new HashMap<>();
    for (Path file : ProjectTree.publishedFiles(".java")) {
      sources.put(file, Files.readString(file));
    }
    return sources;
  }
}
