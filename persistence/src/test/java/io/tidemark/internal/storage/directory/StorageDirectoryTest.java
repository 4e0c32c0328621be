package io.tidemark.internal.storage.directory;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.common.StorageException;
import io.tidemark.internal.storage.directory.StorageDirectory.StartCondition;
import io.tidemark.internal.storage.files.LogFolderNames;
import io.tidemark.internal.storage.log.SegmentLogFixture;
import io.tidemark.internal.version.BuildVersion;
import io.tidemark.internal.version.FeatureLevel;
import io.tidemark.jvm.JavaCommand;
import java.io.File;
import java.io.IOException;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Set;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class StorageDirectoryTest {
  private static final OptionalInt NONE = OptionalInt.empty();

  @TempDir Path parent;

  private Path path() {
    return parent.resolve("data");
  }

  private static String rejectionMessage(Path path, OptionalInt broker) {
    return assertThrows(StorageException.class, () -> StorageDirectory.open(path, broker))
        .getMessage();
  }

  @Test
  void a_new_directory_has_owner_only_permissions_and_keeps_its_id_when_reopened()
      throws IOException {
    UUID id;
    try (StorageDirectory directory = StorageDirectory.open(path(), NONE)) {
      id = directory.directoryId();
      assertEquals(StartCondition.NEW, directory.startCondition());
      assertTrue(directory.hasAllAcknowledgedWrites("os"));
      assertEquals(
          "rwx------", PosixFilePermissions.toString(Files.getPosixFilePermissions(path())));
      for (String file : new String[] {"meta.properties", "lock"}) {
        assertEquals(
            "rw-------",
            PosixFilePermissions.toString(Files.getPosixFilePermissions(path().resolve(file))));
      }
    }
    try (StorageDirectory directory = StorageDirectory.open(path(), NONE)) {
      assertEquals(id, directory.directoryId());
    }
  }

  @Test
  void a_log_whose_folder_was_removed_is_reported_missing_until_the_loss_is_accepted()
      throws IOException {
    Path journal = path().resolve("journal");
    try (StorageDirectory directory = StorageDirectory.open(path(), NONE)) {
      assertEquals(List.of(), directory.missingLogs());
      for (String id : List.of("Kept", "removed-1", "Removed|2")) {
        Path folder = directory.journalFolder().resolve(LogFolderNames.encode(id));
        LogFolderNames.createFolder(folder, id);
        LogFolderManifest.add(folder);
      }
    }
    Files.delete(journal.resolve(LogFolderNames.encode("removed-1")));
    Files.delete(journal.resolve(LogFolderNames.encode("Removed|2")));

    for (int start = 0; start < 2; start++) {
      try (StorageDirectory directory = StorageDirectory.open(path(), NONE)) {
        assertEquals(Set.of("removed-1", "Removed|2"), Set.copyOf(directory.missingLogs()));
        if (start == 1) {
          directory.confirmLossesReported();
        }
      }
    }
    assertEquals(List.of("Kept"), LogFolderNames.listPersistenceIds(journal));
    try (StorageDirectory directory = StorageDirectory.open(path(), NONE)) {
      assertEquals(List.of(), directory.missingLogs());
    }
  }

  @Test
  void a_start_does_not_rewrite_a_complete_manifest() throws IOException {
    StorageDirectory.open(path(), NONE).close();
    LogFolderNames.createFolder(path().resolve("journal/a"), "a");
    StorageDirectory.open(path(), NONE).close();
    Path manifest = path().resolve("journal").resolve(LogFolderManifest.FILE);
    Object written = Files.getAttribute(manifest, "unix:ino");

    StorageDirectory.open(path(), NONE).close();

    assertEquals(written, Files.getAttribute(manifest, "unix:ino"));
  }

  @Test
  void a_torn_manifest_does_not_report_existing_logs_as_missing() throws IOException {
    StorageDirectory.open(path(), NONE).close();
    Path journal = path().resolve("journal");
    LogFolderNames.createFolder(journal.resolve("first"), "first");
    LogFolderNames.createFolder(journal.resolve("second"), "second");
    Files.writeString(journal.resolve(LogFolderManifest.FILE), "first\nsec");

    try (StorageDirectory directory = StorageDirectory.open(path(), NONE)) {
      assertEquals(List.of(), directory.missingLogs());
    }
    Files.delete(journal.resolve("second"));
    try (StorageDirectory directory = StorageDirectory.open(path(), NONE)) {
      assertEquals(List.of("second"), directory.missingLogs());
    }
  }

  @Test
  @Tag("long")
  void opening_a_directory_twice_in_one_process_fails_and_does_not_release_the_lock()
      throws Exception {
    StorageDirectory directory = StorageDirectory.open(path(), NONE);

    String message = rejectionMessage(path(), NONE);

    assertTrue(message.contains(path().toString()) && message.contains("in use"), message);
    assertEquals(7, lockFromAnotherProcess());
    directory.close();
    assertEquals(0, lockFromAnotherProcess());
    StorageDirectory.open(path(), NONE).close();
  }

  @Test
  @Tag("long")
  void a_rejected_opener_in_another_class_loader_does_not_release_the_lock() throws Exception {
    List<URL> classPath = new ArrayList<>();
    for (String entry : System.getProperty("java.class.path").split(File.pathSeparator, -1)) {
      classPath.add(Path.of(entry).toUri().toURL());
    }
    try (StorageDirectory _ = StorageDirectory.open(path(), NONE);
        var redeployed =
            new URLClassLoader(
                classPath.toArray(URL[]::new), ClassLoader.getPlatformClassLoader())) {
      Method open =
          redeployed
              .loadClass(StorageDirectory.class.getName())
              .getMethod("open", Path.class, OptionalInt.class);
      Method isHeld =
          redeployed.loadClass(DirectoryLock.class.getName()).getMethod("isHeld", Path.class);

      var rejection =
          assertThrows(InvocationTargetException.class, () -> open.invoke(null, path(), NONE));

      assertTrue(rejection.getCause().getMessage().contains("in use"));
      assertEquals(true, isHeld.invoke(null, path()));
      assertEquals(7, lockFromAnotherProcess());
    }
  }

  private int lockFromAnotherProcess() throws Exception {
    Process process =
        JavaCommand.of(OpenDirectory.class, path())
            .redirectOutput(ProcessBuilder.Redirect.DISCARD)
            .start();
    assertTrue(process.waitFor(60, TimeUnit.SECONDS));
    return process.exitValue();
  }

  /** Exits with 7 when the directory is in use. */
  static final class OpenDirectory {
    private OpenDirectory() {}

    public static void main(String[] args) throws IOException {
      try (StorageDirectory directory = StorageDirectory.open(Path.of(args[0]), NONE)) {
        System.out.println(directory.directoryId());
      } catch (StorageException e) {
        System.exit(e.getMessage().contains("in use") ? 7 : 8);
      }
    }
  }

  @Test
  void a_directory_records_its_first_broker_id_and_rejects_a_different_broker_id()
      throws IOException {
    StorageDirectory.open(path(), NONE).close();
    StorageDirectory.open(path(), OptionalInt.of(3)).close();
    StorageDirectory.open(path(), NONE).close();

    String message = rejectionMessage(path(), OptionalInt.of(4));

    assertTrue(message.contains("belongs to broker 3"), message);
    StorageDirectory.open(path(), OptionalInt.of(3)).close();
  }

  @Test
  void a_directory_records_its_first_cluster_id_and_rejects_a_different_cluster_id()
      throws IOException {
    UUID own = UUID.randomUUID();
    try (StorageDirectory directory = StorageDirectory.open(path(), NONE)) {
      assertEquals(Optional.empty(), directory.identity().clusterId());
      directory.recordCluster(own);
      directory.recordCluster(own);
    }
    StorageDirectory.open(path(), OptionalInt.of(3)).close();
    try (StorageDirectory directory = StorageDirectory.open(path(), NONE)) {
      UUID id = directory.directoryId();
      assertEquals(
          new DirectoryIdentity(
              DirectoryIdentity.FORMAT_VERSION,
              id,
              OptionalInt.of(3),
              Optional.of(own),
              0,
              0,
              FeatureLevel.NONE),
          directory.identity());
      UUID other = UUID.randomUUID();

      StorageException rejection =
          assertThrows(StorageException.class, () -> directory.recordCluster(other));

      assertTrue(
          rejection.getMessage().contains("belongs to cluster " + own), rejection::getMessage);
      assertTrue(rejection.getMessage().contains(other.toString()), rejection::getMessage);
      assertEquals(own, directory.identity().clusterId().orElseThrow());
    }
  }

  @Test
  void a_directory_with_a_newer_format_version_is_rejected() throws IOException {
    StorageDirectory.open(path(), NONE).close();
    Path meta = path().resolve("meta.properties");
    Files.writeString(
        meta, Files.readString(meta).replaceFirst("format.version=.*", "format.version=99"));

    String message = rejectionMessage(path(), NONE);

    assertTrue(message.contains("format version 99"), message);
  }

  /** Version 6 is the last one in which a log could have records only in the object store. */
  @ParameterizedTest
  @ValueSource(ints = {1, 6})
  void a_directory_with_an_older_format_version_is_rejected(int version) throws IOException {
    StorageDirectory.open(path(), NONE).close();
    Files.writeString(
        path().resolve("meta.properties"),
        "format.version=%s\ndirectory.id=0-0-0-0-1".formatted(version));

    String message = rejectionMessage(path(), NONE);

    assertTrue(message.contains("format version " + version + ", from a build before"), message);
  }

  @Test
  void meta_properties_without_a_directory_id_is_rejected_and_left_unchanged() throws IOException {
    StorageDirectory.open(path(), NONE).close();
    Path meta = path().resolve("meta.properties");
    Files.writeString(meta, "format.version=12\n");

    assertThat(rejectionMessage(path(), NONE)).contains("directory.id");
    assertEquals("format.version=12\n", Files.readString(meta));
  }

  @Test
  void opening_distinguishes_a_clean_shutdown_a_process_crash_and_a_host_crash()
      throws IOException {
    StorageDirectory.open(path(), NONE, "boot-1").markCleanAndClose();
    try (StorageDirectory directory = StorageDirectory.open(path(), NONE, "boot-2")) {
      assertEquals(StartCondition.CLEAN_SHUTDOWN, directory.startCondition());
      assertTrue(directory.hasAllAcknowledgedWrites("os"));
    }
    try (StorageDirectory directory = StorageDirectory.open(path(), NONE, "boot-2")) {
      assertEquals(StartCondition.SAME_BOOT, directory.startCondition());
      assertTrue(directory.hasAllAcknowledgedWrites("os"));
      directory.recordUnflushedJournal("os");
    }
    try (StorageDirectory directory = StorageDirectory.open(path(), NONE, "boot-3")) {
      assertEquals(StartCondition.UNCLEAN, directory.startCondition());
      assertFalse(directory.hasAllAcknowledgedWrites("os"));
    }
  }

  @Test
  void without_an_os_boot_id_a_start_without_the_clean_shutdown_marker_is_unclean()
      throws IOException {
    StorageDirectory.open(path(), NONE, "").close();
    try (StorageDirectory directory = StorageDirectory.open(path(), NONE, "")) {
      assertEquals(StartCondition.UNCLEAN, directory.startCondition());
    }
  }

  @Test
  void an_unclean_start_is_reported_until_it_is_accepted() throws IOException {
    StorageDirectory first = StorageDirectory.open(path(), NONE, "boot-1");
    first.recordUnflushedJournal("os");
    first.close();
    StorageDirectory.open(path(), NONE, "boot-2").close();
    StorageDirectory.open(path(), NONE, "boot-2").markCleanAndClose();
    try (StorageDirectory directory = StorageDirectory.open(path(), NONE, "boot-2")) {
      assertEquals(StartCondition.UNCLEAN, directory.startCondition());
      assertFalse(directory.hasAllAcknowledgedWrites("os"));
      assertTrue(directory.hasAllAcknowledgedWrites("each-commit"));
      directory.confirmLossesReported();
    }
    try (StorageDirectory directory = StorageDirectory.open(path(), NONE, "boot-2")) {
      assertEquals(StartCondition.SAME_BOOT, directory.startCondition());
      assertTrue(directory.hasAllAcknowledgedWrites("os"));
    }
  }

  /** The flush policy of the previous run decides, not the current configuration. */
  @Test
  void journals_that_flush_before_acknowledging_are_complete_after_a_power_loss()
      throws IOException {
    StorageDirectory.open(path(), NONE, "boot-1").close();
    try (StorageDirectory directory = StorageDirectory.open(path(), NONE, "boot-2")) {
      assertEquals(StartCondition.UNCLEAN, directory.startCondition());
      assertTrue(directory.hasAllAcknowledgedWrites("os"));
    }
  }

  @Test
  void a_damaged_lock_file_counts_as_possible_data_loss() throws IOException {
    StorageDirectory.open(path(), NONE, "boot-1").close();
    SegmentLogFixture.damage(path().resolve("lock"), 7);
    try (StorageDirectory directory = StorageDirectory.open(path(), NONE, "boot-1")) {
      assertFalse(directory.hasAllAcknowledgedWrites("os"));
    }
  }

  @Test
  void a_log_whose_flush_failed_is_reported_missing_until_the_loss_is_accepted()
      throws IOException {
    try (StorageDirectory directory = StorageDirectory.open(path(), NONE, "boot")) {
      Path folder = Files.createDirectories(directory.journalFolder().resolve("a"));
      LogFolderManifest.add(folder);
      LogFolderManifest.markSuspect(folder);
    }
    try (StorageDirectory directory = StorageDirectory.open(path(), NONE, "boot")) {
      assertEquals(List.of("a"), directory.missingLogs());
      LogFolderManifest.markSuspect(directory.journalFolder().resolve("a"));
      directory.confirmLossesReported();
    }
    try (StorageDirectory directory = StorageDirectory.open(path(), NONE, "boot")) {
      assertEquals(List.of("a"), directory.missingLogs());
      LogFolderManifest.clearSuspect(directory.journalFolder().resolve("a"));
    }
    try (StorageDirectory directory = StorageDirectory.open(path(), NONE, "boot")) {
      assertEquals(List.of(), directory.missingLogs());
    }
  }

  @Test
  void a_used_directory_without_its_lock_file_starts_as_unclean_and_not_as_new()
      throws IOException {
    StorageDirectory.open(path(), NONE).close();
    Files.createDirectory(path().resolve("journal"));
    Files.delete(path().resolve("lock"));
    try (StorageDirectory directory = StorageDirectory.open(path(), NONE)) {
      assertEquals(StartCondition.UNCLEAN, directory.startCondition());
    }
  }

  @Test
  void a_directory_keeps_its_highest_feature_level_through_other_changes() throws IOException {
    try (StorageDirectory directory = StorageDirectory.open(path(), NONE)) {
      directory.recordFeatureLevel(FeatureLevel.of(1));
      directory.recordFeatureLevel(FeatureLevel.NONE);
      directory.recordCluster(UUID.randomUUID());
      directory.renewDirectoryId(7);
    }
    StorageDirectory.open(path(), OptionalInt.of(3)).close();

    assertEquals(FeatureLevel.of(1), DirectoryIdentity.read(path()).level());
  }

  @Test
  void
      a_directory_with_a_newer_feature_level_is_rejected_unchanged_and_the_error_names_the_required_release()
          throws IOException {
    StorageDirectory later = StorageDirectory.open(path(), NONE);
    later.recordFeatureLevel(new FeatureLevel(BuildVersion.CURRENT.maxLevel() + 1, "99.0.0"));
    later.markCleanAndClose();
    Files.delete(path().resolve(DirectoryLock.FILE));
    Map<Path, String> before = contents();

    Exception rejection =
        assertThrows(
            StorageException.class, () -> StorageDirectory.open(path(), OptionalInt.of(3)));

    assertTrue(rejection.getMessage().contains("Run Tidemark 99.0.0"), rejection::getMessage);
    assertEquals(before, contents());
  }

  private Map<Path, String> contents() throws IOException {
    Map<Path, String> contents = new TreeMap<>();
    try (Stream<Path> files = Files.walk(path())) {
      for (Path file : files.filter(Files::isRegularFile).toList()) {
        contents.put(file, HexFormat.of().formatHex(Files.readAllBytes(file)));
      }
    }
    return contents;
  }

  @Test
  void the_clock_checkpoint_survives_several_restarts(@TempDir Path own) throws IOException {
    try (StorageDirectory first = StorageDirectory.open(own, OptionalInt.empty())) {
      first.recordTime(new ClockCheckpoint(1_234, 56_000));
    }
    StorageDirectory.open(own, OptionalInt.empty()).markCleanAndClose();

    try (StorageDirectory third = StorageDirectory.open(own, OptionalInt.empty())) {
      assertEquals(new ClockCheckpoint(1_234, 56_000), third.recordedTime().orElseThrow());
    }
  }
}
