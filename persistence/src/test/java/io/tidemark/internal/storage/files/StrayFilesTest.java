package io.tidemark.internal.storage.files;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class StrayFilesTest {
  @Test
  void listings_of_the_storage_skip_stray_files(@TempDir Path root) throws IOException {
    Path folder = Files.createDirectory(root.resolve("log"));
    for (String name : List.of("1.seg", "._1.seg", ".DS_Store", "Thumbs.db", "desktop.ini")) {
      Files.createFile(folder.resolve(name));
    }

    assertThat(DurableFiles.list(folder)).containsExactly(folder.resolve("1.seg"));
    assertThat(DurableFiles.listFolders(folder)).isEmpty();
  }
}
