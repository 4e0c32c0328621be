package io.tidemark.internal.backup.archive.store;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.typesafe.config.ConfigFactory;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

class DirectoryObjectStoreTest {
  @TempDir private Path dir;
  private ObjectStore store;

  @BeforeEach
  void openStore() {
    store = ObjectStores.open(dir.toUri().toString(), ConfigFactory.empty());
    List.of("a/1", "a/2", "a/b/3", "a-c/4")
        .forEach(it -> store.put(it, List.of(UTF_8.encode("is "), UTF_8.encode(it))));
  }

  @Test
  void a_ranged_read_returns_the_requested_bytes_up_to_the_end_of_the_object() {
    assertEquals(UTF_8.encode("s a"), store.get("a/1", 1, 3));
    assertEquals(UTF_8.encode("a/1"), store.get("a/1", 3, Integer.MAX_VALUE));
    assertEquals(0, store.get("a/1", 9, 1).remaining());
  }

  @Test
  void a_listing_is_sorted_by_full_object_name_and_honours_prefix_start_and_limit() {
    assertEquals(List.of("a-c/4", "a/1", "a/2", "a/b/3"), objectsIn(""));
    assertEquals(List.of("a/2"), store.list("a/", /* startAfter= */ "a/1", /* limit= */ 1));
    assertEquals(List.of("a-c/", "a/"), store.listFolders(""));
    assertEquals(List.of(), objectsIn("none/"));
  }

  @Test
  void an_unfinished_file_is_not_listed_and_is_deleted_when_it_is_old() throws IOException {
    Path running = Files.createFile(dir.resolve("a-c/.unfinished-1"));
    Path abandoned = Files.createFile(dir.resolve("a-c/.unfinished-2"));
    Files.setLastModifiedTime(abandoned, FileTime.fromMillis(0));

    assertEquals(List.of("a-c/4"), objectsIn("a-c/"));
    assertTrue(Files.exists(running));
    assertFalse(Files.exists(abandoned));
  }

  @Test
  void errors_name_the_file_and_tell_a_missing_object_from_a_failure() {
    store.delete("a/1");
    store.delete("a/1");

    var missing = assertThrows(ObjectStoreException.class, () -> store.get("a/1", 0, 1));
    var failed = assertThrows(ObjectStoreException.class, () -> store.put("a/2/x", List.of()));

    assertEquals("the object " + dir.resolve("a/1") + " is missing", missing.getMessage());
    assertTrue(missing.isMissingOrDamaged());
    assertThat(failed.getMessage()).startsWith("cannot write " + dir.resolve("a/2/x"));
    assertFalse(failed.isMissingOrDamaged());
  }

  @Test
  void a_store_url_with_an_unknown_scheme_is_rejected() {
    var rejection =
        assertThrows(
            IllegalArgumentException.class,
            () -> ObjectStores.open("gs://b", ConfigFactory.empty()));

    assertThat(rejection.getMessage()).contains("use a directory or s3://");
  }

  private List<Runnable> operationsOn(String folder) {
    return List.of(
        () -> assertThat(objectsIn(folder)).doesNotContain(folder + "secret"),
        () -> assertEquals(0, store.get(folder + "secret", 0, 10).remaining()),
        () -> store.delete(folder + "secret"),
        () -> store.put(folder + "new/object", List.of()));
  }

  @Test
  void no_operation_follows_a_symbolic_link(@TempDir Path outside) throws IOException {
    Path secret = Files.writeString(outside.resolve("secret"), "text");
    Files.createSymbolicLink(dir.resolve("a-c/folder"), outside);
    Files.createSymbolicLink(dir.resolve("a-c/file"), secret);

    assertThat(objectsIn("a-c/")).containsExactly("a-c/4");
    assertThat(store.listFolders("a-c/")).isEmpty();
    assertThatThrownBy(() -> store.get("a-c/file", 0, 1)).hasMessageContaining("is damaged");
    operationsOn("a-c/folder/")
        .forEach(it -> assertThatThrownBy(it::run).hasMessageContaining("symbolic link"));
    store.put("a-c/file", List.of());
    assertThat(secret).hasContent("text");
  }

  @Test
  @EnabledOnOs(OS.LINUX)
  void
      swapping_a_folder_for_a_symlink_or_named_pipe_neither_blocks_the_store_nor_exposes_outside_files(
          @TempDir Path outside) throws Exception {
    Files.writeString(outside.resolve("secret"), "text");
    Files.createSymbolicLink(dir.resolve("link"), outside);
    assertEquals(0, new ProcessBuilder("mkfifo", dir.resolve("pipe").toString()).start().waitFor());

    var node = CompletableFuture.runAsync(() -> useDespiteFailures("swapped/"));
    for (int round = 0; !node.isDone(); round++) {
      Path next = dir.resolve(List.of("a", "link", "a", "pipe").get(round % 4));
      // If the node has created the folder meanwhile, it is moved out of the way.
      boolean isInPlace = next.toFile().renameTo(dir.resolve("swapped").toFile());
      Files.move(dir.resolve("swapped"), isInPlace ? next : dir.resolve("created-" + round));
    }

    node.join();
    assertThat(outside.toFile().list()).containsExactly("secret");
    assertThatThrownBy(() -> store.get("pipe", 0, 1)).hasMessageContaining("is damaged");
  }

  private void useDespiteFailures(String folder) {
    for (int i = 0; i < 200; i++) {
      for (Runnable operation : operationsOn(folder)) {
        try {
          operation.run();
        } catch (ObjectStoreException expected) {
          // The folder was a link or a pipe at that moment.
        }
      }
    }
  }

  @Test
  void invalid_object_names_are_omitted_from_listings_and_rejected_by_delete() throws IOException {
    Files.createFile(dir.resolve("a-c/line\nbreak"));
    Files.createFile(Files.createDirectories(dir.resolve("a-c/" + "d/".repeat(50))).resolve("x"));

    assertThat(objectsIn("a-c/")).containsExactly("a-c/4");
    for (String name : List.of("../x", "a-c/../a/1", "/x", "a//1")) {
      assertThatThrownBy(() -> store.delete(name)).hasMessageContaining("not a valid name");
    }
  }

  private List<String> objectsIn(String folder) {
    return store.list(folder, /* startAfter= */ "", /* limit= */ 10);
  }
}
