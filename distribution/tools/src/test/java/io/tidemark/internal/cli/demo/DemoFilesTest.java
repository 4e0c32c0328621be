package io.tidemark.internal.cli.demo;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class DemoFilesTest {
  @Test
  void source_listing_skips_a_target_folder_inside_the_installation_but_not_above_it(
      @TempDir Path dir) throws IOException {
    Path home = dir.resolve("target/tidemark");
    Files.createDirectories(home.resolve("target"));
    Path page = Files.createFile(home.resolve("README.md"));
    Files.createFile(home.resolve("target/copy.md"));

    assertEquals(List.of(page), DemoFiles.findSourcesIn(home));
  }
}
