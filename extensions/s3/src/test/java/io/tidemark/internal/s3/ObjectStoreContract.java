package io.tidemark.internal.s3;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.internal.backup.archive.store.ObjectStore;
import io.tidemark.internal.backup.archive.store.ObjectStoreException;
import io.tidemark.internal.backup.archive.store.ParallelRequests;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Random;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** The promises of {@link ObjectStore}, which each kind of store must keep. */
abstract class ObjectStoreContract {
  private static final int ALL = Integer.MAX_VALUE;

  private ObjectStore store;

  /** Opens an empty store. */
  abstract ObjectStore open();

  ObjectStore store() {
    if (store == null) {
      store = open();
    }
    return store;
  }

  @AfterEach
  void close() {
    if (store != null) {
      store.close();
    }
  }

  private void put(String name, String text) {
    store().put(name, List.of(UTF_8.encode(text)));
  }

  private void putEach(String... names) {
    List.of(names).forEach(it -> put(it, it));
  }

  private String get(String name, long position, int maxBytes) {
    return UTF_8.decode(store().get(name, position, maxBytes)).toString();
  }

  @Test
  void
      put_stores_the_remaining_bytes_of_heap_direct_and_read_only_buffers_without_consuming_them() {
    List<ByteBuffer> parts =
        List.of(
            UTF_8.encode("..ab..").position(1).slice().position(1).limit(3),
            ByteBuffer.allocateDirect(2).put(UTF_8.encode("cd")).flip(),
            ByteBuffer.allocate(0),
            UTF_8.encode("ef").asReadOnlyBuffer());

    store().put("a/b", parts);

    assertEquals("abcdef", get("a/b", 0, ALL));
    assertEquals(List.of(2, 2, 0, 2), parts.stream().map(ByteBuffer::remaining).toList());
  }

  @Test
  void a_large_object_is_read_as_a_whole_and_by_range() {
    byte[] bytes = new byte[9 << 20];
    new Random(1).nextBytes(bytes);

    store().put("large", List.of(ByteBuffer.wrap(bytes)));

    assertEquals(ByteBuffer.wrap(bytes), store().get("large", 0, ALL));
    assertEquals(
        ByteBuffer.wrap(bytes, 5_000_001, 4 << 20), store().get("large", 5_000_001, 4 << 20));
  }

  @Test
  void a_range_read_is_truncated_at_the_end_of_the_object() {
    put("digits", "0123456789");
    put("empty", "");

    assertEquals("2", get("digits", 2, 1));
    assertEquals("789", get("digits", 7, 100));
    assertEquals("789", get("digits", 7, ALL));
    assertEquals("", get("digits", 10, 1));
    assertEquals("", get("digits", 11, ALL));
    assertEquals("", get("empty", 0, ALL));
  }

  @Test
  void a_second_write_replaces_the_whole_object() {
    put("a", "the first one");
    put("a", "second");

    assertEquals("second", get("a", 0, ALL));
    assertEquals(List.of("a"), store().list("", "", ALL));
  }

  @Test
  void reading_a_missing_object_fails_with_its_url() {
    put("a/other", "");

    var error = assertThrows(ObjectStoreException.class, () -> get("a/gone", 0, 1));

    assertTrue(error.isMissingOrDamaged(), error::toString);
    assertEquals("the object " + store().urlOf("a/gone") + " is missing", error.getMessage());
  }

  @Test
  void a_listing_is_sorted_and_respects_the_prefix_the_start_after_name_and_the_limit() {
    putEach("c/t-1/30", "c/t-10/10", "c/t-1/10", "c/t-1/20", "d");

    assertEquals(List.of("c/t-1/10", "c/t-1/20", "c/t-1/30"), store().list("c/t-1/", "", ALL));
    assertEquals(List.of("c/t-1/30"), store().list("c/t-1/", "c/t-1/20", ALL));
    assertEquals(List.of("c/t-1/20"), store().list("c/t-1/", "c/t-1/15", 1));
    assertEquals(List.of("c/t-1/20"), store().list("c/t-1/", "c/t-1/2", 1));
    assertEquals(List.of(), store().list("c/t-1/", "c/t-1/30", ALL));
    assertEquals(List.of("c/t-1/30", "c/t-10/10"), store().list("c/", "c/t-1/20", ALL));
    assertEquals(List.of(), store().list("nothing/", "", ALL));
  }

  @Test
  void a_listing_of_more_than_1000_objects_is_complete() {
    ObjectStore opened = store();
    List<String> names =
        IntStream.range(0, 1_003).mapToObj(index -> "p/" + (1_000 + index)).toList();
    ParallelRequests.on(it -> new Thread(it).start())
        .forEach(names, it -> opened.put(it, List.of(ByteBuffer.allocate(0))));

    assertEquals(names, opened.list("p/", "", ALL));
    assertEquals(names.subList(1, 1_002), opened.list("p/", "p/1000", 1_001));
  }

  @Test
  void listing_folders_returns_only_direct_subfolders() {
    putEach("c/b/deep/1", "c/a/1", "c/a/2", "c/object", "d/1");

    assertEquals(List.of("c/", "d/"), store().listFolders(""));
    assertEquals(List.of("c/a/", "c/b/"), store().listFolders("c/"));
    assertEquals(List.of(), store().listFolders("nothing/"));
  }

  @Test
  void delete_removes_only_the_named_object_and_is_idempotent() {
    put("a/1", "text");
    put("b/1", "text");

    store().delete("a/1");
    store().delete("a/1");

    assertEquals("text", get("b/1", 0, ALL));
    assertEquals(List.of("b/1"), store().list("", "", ALL));
  }
}
