package io.tidemark.internal.backup.archive.store;

import static org.assertj.core.api.Assertions.assertThat;

import com.typesafe.config.ConfigFactory;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class StrayStoreFilesTest {
  @Test
  void listings_of_a_backup_directory_skip_stray_files(@TempDir Path root) throws IOException {
    Path folder = Files.createDirectory(root.resolve("log"));
    for (String name : List.of("1.seg", "._1.seg", ".DS_Store", "Thumbs.db", "desktop.ini")) {
      Files.createFile(folder.resolve(name));
    }

    assertThat(ObjectStores.open(root.toString(), ConfigFactory.empty()).list("log/", "", 10))
        .containsExactly("log/1.seg");
  }
}
