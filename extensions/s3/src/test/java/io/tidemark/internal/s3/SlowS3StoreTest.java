package io.tidemark.internal.s3;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.internal.backup.archive.store.ObjectStore;
import io.tidemark.internal.backup.archive.store.ObjectStoreException;
import io.tidemark.internal.backup.archive.store.ParallelRequests;
import io.tidemark.internal.backup.catalog.FencingTokenFolder;
import io.tidemark.internal.protocol.metadata.StoreOwnership;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicReference;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.function.Executable;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import software.amazon.awssdk.auth.credentials.AwsBasicCredentials;

/**
 * Checks the store's promises against a bucket that is slow, throttles, denies and keeps versions.
 */
class SlowS3StoreTest extends ObjectStoreContract {
  private static final int ALL = Integer.MAX_VALUE;
  private static final List<ByteBuffer> CONTENT = List.of(ByteBuffer.allocate(3));
  private static final ParallelRequests PARALLEL =
      ParallelRequests.on(it -> new Thread(it).start());

  private final FakeS3 s3 = new FakeS3(null);

  SlowS3StoreTest() throws IOException {}

  @Override
  ObjectStore open() {
    return s3.open();
  }

  @AfterEach
  void stop() {
    s3.close();
  }

  private static void assertFailsWithoutLoss(String text, Executable call) {
    ObjectStoreException error = assertThrows(ObjectStoreException.class, call);
    assertThat(error).hasMessageContaining(text);
    assertFalse(error.isMissingOrDamaged());
  }

  @Test
  void a_burst_of_parallel_requests_succeeds_although_all_get_slow_down_at_first() {
    List<String> names = IntStream.range(1_000, 1_128).mapToObj(it -> "a/" + it).toList();
    s3.slowDowns.set(150);

    PARALLEL.forEach(names, it -> store().put(it, CONTENT));

    assertEquals(128 + 150, s3.requests.get());
    assertEquals(names, store().list("a/", "", ALL));
  }

  @Test
  @Tag("long")
  void a_lasting_slow_down_fails_the_request_after_eight_attempts() {
    s3.slowDowns.set(100);

    assertFailsWithoutLoss("keeps asking for fewer requests", () -> store().get("a", 0, 1));
    assertEquals(8, s3.requests.get());
  }

  @Test
  void a_403_for_a_key_that_a_listing_lacks_means_that_the_object_is_missing() {
    store().put("a/10", CONTENT);
    s3.answers403ForMissingKeys = true;

    assertTrue(
        assertThrows(ObjectStoreException.class, () -> store().get("a/1", 0, 1))
            .isMissingOrDamaged());
  }

  @ParameterizedTest
  @ValueSource(strings = {"GET /shop/backups/", "GET "})
  void a_403_is_no_loss_if_the_object_is_listed_or_the_listing_is_denied_too(String denied) {
    store().put("a/1", CONTENT);
    s3.denies = it -> it.startsWith(denied);

    assertFailsWithoutLoss("denies access", () -> store().get("a/1", 0, 1));
  }

  @Test
  void
      expired_credentials_are_reported_as_such_and_renewed_ones_work_without_reopening_the_store() {
    AtomicReference<String> key = new AtomicReference<>(s3.expiredAccessKey);
    try (ObjectStore store =
        s3.open(() -> AwsBasicCredentials.create(key.get(), "secret"), Duration.ofMinutes(1))) {
      assertFailsWithoutLoss("have expired (ExpiredToken)", () -> store.put("a", CONTENT));
      assertFailsWithoutLoss("have expired (ExpiredToken)", () -> store.get("a", 0, 1));

      key.set("renewed");
      store.put("a", CONTENT);

      assertEquals(3, store.get("a", 0, ALL).remaining());
    }
  }

  @Test
  void a_bucket_that_lists_in_no_order_is_refused() {
    List.of("a/1", "a/2", "a/3").forEach(it -> store().put(it, CONTENT));
    s3.listsInOrder = false;

    assertFailsWithoutLoss("does not list its objects in order", () -> store().list("a/", "", 2));
  }

  private void renewToken(FencingTokenFolder folder, long number) {
    folder.writeToken(new StoreOwnership.FencingToken(number, 7), folder.list());
  }

  @Test
  void fencing_tokens_leave_no_delete_markers_and_earlier_ones_go_but_data_keeps_its_versions() {
    s3.isVersioned = true;
    s3.latency = Duration.ZERO;
    FencingTokenFolder folder = new FencingTokenFolder(store(), new UUID(1, 1));
    store().put("data", CONTENT);
    store().delete("data");
    s3.denies = it -> it.contains("version");
    LongStream.rangeClosed(1, 7).forEach(it -> renewToken(folder, it));
    assertEquals(2 + 4 + 2 * 3, s3.versionCount());

    s3.denies = _ -> false;
    renewToken(folder, 8);
    renewToken(folder, 9);

    assertEquals(2 + 4, s3.versionCount());
    assertThat(folder.list().tokens())
        .map(StoreOwnership.FencingToken::number)
        .containsExactly(6L, 7L, 8L, 9L);
  }

  @Test
  void a_deleted_object_with_more_versions_than_one_call_removes_does_not_come_back() {
    s3.isVersioned = true;
    PARALLEL.forEach(Collections.nCopies(9, "a/claim"), it -> store().put(it, CONTENT));

    store().deleteWithoutHistory("a/claim");
    assertEquals(List.of(), store().list("a/", "", ALL));

    store().deleteWithoutHistory("a/other");
    assertEquals(0, s3.versionCount());
  }
}
