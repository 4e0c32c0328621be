package io.tidemark.example.life;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.spi.ToolProvider;
import java.util.stream.Stream;

/** Compiles the bank's later releases, which the test deploys and rolls back. */
final class Releases {
  private static final String CLASS_PATH = System.getProperty("java.class.path");

  private final Path directory;

  Releases(Path directory) {
    this.directory = directory;
  }

  /** The first release is {@code src/main}. Each later one replaces some classes. */
  Path[] classPath(int release) throws IOException {
    List<Path> entries = new ArrayList<>();
    for (int number = release; number > 1; number--) {
      entries.add(compiled("release-" + number));
    }
    return entries.toArray(Path[]::new);
  }

  private Path compiled(String name) throws IOException {
    Path classes = directory.resolve(name);
    if (!Files.exists(classes)) {
      try (Stream<Path> sources = Files.list(Path.of("src", name))) {
        var options = Stream.of("-proc:none", "-d", classes.toString(), "-cp", CLASS_PATH);
        String[] all = Stream.concat(options, sources.map(Path::toString)).toArray(String[]::new);
        assertEquals(
            0, ToolProvider.findFirst("javac").orElseThrow().run(System.out, System.err, all));
      }
    }
    return classes;
  }
}
