package io.tidemark.internal.storage.files;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class LogFolderNamesTest {
  private static final List<String> NASTY =
      List.of(
          "orders-0@2",
          ".",
          "..",
          "../up",
          "a/b",
          "a\0b",
          "%2e",
          "=sha",
          "nul",
          "com1.log",
          "twin.",
          "desktop.ini",
          "Twin",
          "twin",
          "TWIN",
          "größe",
          "日本",
          "x".repeat(200),
          "x".repeat(201),
          "X".repeat(100),
          "n".repeat(5_000));

  @Test
  void every_persistence_id_gets_a_unique_portable_folder_name_that_decodes_to_the_same_id(
      @TempDir Path parent) throws IOException {
    Set<String> names = new HashSet<>();
    for (String id : NASTY) {
      String name = LogFolderNames.encode(id);
      assertTrue(name.matches("[a-z0-9_~%=-][a-z0-9_.~%-]*"), name);
      assertThat(name.getBytes(StandardCharsets.UTF_8).length).as(name).isLessThanOrEqualTo(200);
      assertTrue(names.add(name.toLowerCase(Locale.ROOT)), name);
      assertThat(name).doesNotEndWith(".").isNotIn("nul", "com1.log", "desktop.ini");
      LogFolderNames.createFolder(parent.resolve(name), id);
      LogFolderNames.requirePortable(parent.resolve(name));
    }
    Files.createFile(parent.resolve("desktop.ini"));
    Files.createFile(parent.resolve("notes.txt"));

    assertEquals(Set.copyOf(NASTY), Set.copyOf(LogFolderNames.listPersistenceIds(parent)));
  }
}
