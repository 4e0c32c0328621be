package io.tidemark.internal.backup.archive.store;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Proxy;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class VerifiedSharedStoreTest {
  private static final UUID CLUSTER = new UUID(1, 1);
  private static final String FOLDER = CLUSTER + "/orders-0/";

  @TempDir Path disk;
  private boolean hasBackups;

  private VerifiedSharedStore storeOf(int node, boolean hasOtherNodes) {
    return new VerifiedSharedStore(
        new DirectoryObjectStore(disk.resolve("mount")),
        node,
        () -> CLUSTER,
        () -> hasOtherNodes,
        () -> hasBackups);
  }

  @Test
  void uploads_and_listings_fail_while_the_shared_directory_is_unmounted() throws IOException {
    VerifiedSharedStore store = storeOf(1, true);
    storeOf(2, true).announce();
    store.put(FOLDER + "first", List.of());

    Files.move(disk.resolve("mount"), disk.resolve("server"));
    var failure =
        assertThrows(ObjectStoreException.class, () -> store.put(FOLDER + "second", List.of()));
    assertThrows(ObjectStoreException.class, () -> store.list(FOLDER, "", 10));
    assertFalse(Files.exists(disk.resolve("mount").resolve(FOLDER)));
    Files.move(disk.resolve("mount"), disk.resolve("hidden"));
    Files.move(disk.resolve("server"), disk.resolve("mount"));

    assertTrue(failure.getMessage().contains("mount a directory"), failure::toString);
    assertEquals(List.of(FOLDER + "first"), store.list(FOLDER, "", 10));
  }

  @Test
  void a_closed_store_rejects_announcements_and_uploads_and_writes_nothing() {
    VerifiedSharedStore store = storeOf(1, true);

    store.close();

    assertThrows(ObjectStoreException.class, store::announce);
    assertThrows(ObjectStoreException.class, () -> store.put(FOLDER + "late", List.of()));
    assertFalse(Files.exists(disk.resolve("mount").resolve(CLUSTER.toString())));
  }

  @Test
  @Tag("long")
  void a_slow_first_listing_does_not_fail_the_check_that_the_store_is_shared() {
    AtomicInteger looks = new AtomicInteger();
    DirectoryObjectStore mount = new DirectoryObjectStore(disk.resolve("mount"));
    InvocationHandler slowAtFirst =
        (proxy, method, arguments) -> {
          Object result = method.invoke(mount, arguments);
          if (method.getName().equals("list") && looks.incrementAndGet() == 1) {
            TimeUnit.SECONDS.sleep(21);
            storeOf(2, true).announce();
          }
          return result;
        };

    storeOver(slowAtFirst).put(FOLDER + "first", List.of());

    assertEquals(List.of(FOLDER + "first"), mount.list(FOLDER, "", 10));
  }

  @Test
  void
      a_stale_listing_overtaken_by_another_upload_does_not_fail_the_check_that_the_store_is_shared() {
    AtomicInteger looks = new AtomicInteger();
    AtomicReference<VerifiedSharedStore> store = new AtomicReference<>();
    DirectoryObjectStore mount = new DirectoryObjectStore(disk.resolve("mount"));
    InvocationHandler overtaken =
        (proxy, method, arguments) -> {
          Object result = method.invoke(mount, arguments);
          if (method.getName().equals("list") && looks.incrementAndGet() == 1) {
            storeOf(2, true).announce();
            store.get().put(FOLDER + "fast", List.of());
          }
          return result;
        };
    store.set(storeOver(overtaken));

    store.get().put(FOLDER + "slow", List.of());

    assertEquals(List.of(FOLDER + "fast", FOLDER + "slow"), mount.list(FOLDER, "", 10));
  }

  private VerifiedSharedStore storeOver(InvocationHandler calls) {
    Class<?>[] types = {ObjectStore.class};
    var store = (ObjectStore) Proxy.newProxyInstance(getClass().getClassLoader(), types, calls);
    return new VerifiedSharedStore(store, 1, () -> CLUSTER, () -> true, () -> hasBackups);
  }

  @Test
  void a_cluster_with_backups_does_not_write_to_an_empty_mount_point_until_its_folder_is_created()
      throws IOException {
    hasBackups = true;
    VerifiedSharedStore alone = storeOf(1, false);

    assertThrows(ObjectStoreException.class, () -> alone.put(FOLDER + "hidden", List.of()));
    assertThrows(ObjectStoreException.class, storeOf(2, true)::announce);
    Files.createDirectories(disk.resolve("mount").resolve(CLUSTER.toString()));
    alone.put(FOLDER + "first", List.of());

    assertEquals(List.of(FOLDER + "first"), alone.list(CLUSTER + "/", "", 10));
  }

  @Test
  void a_single_node_cluster_uploads_without_checking_that_the_store_is_shared() {
    storeOf(1, false).put(FOLDER + "first", List.of());

    assertEquals(List.of(FOLDER + "first"), storeOf(1, false).list(FOLDER, "", 10));
  }

  @Test
  void another_clusters_folder_is_listed_without_checking_that_the_store_is_shared() {
    assertEquals(List.of(), storeOf(1, true).list(new UUID(2, 2) + "/cuts/", "", 10));
  }
}
