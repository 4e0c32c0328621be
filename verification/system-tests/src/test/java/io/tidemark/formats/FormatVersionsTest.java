package io.tidemark.formats;

import static io.tidemark.formats.FrozenSample.BACKUP;
import static io.tidemark.formats.FrozenSample.DIRECTORY;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import com.typesafe.config.ConfigFactory;
import io.tidemark.common.Backup;
import io.tidemark.internal.backup.archive.store.ObjectStores;
import io.tidemark.internal.backup.catalog.BackupCatalog;
import io.tidemark.internal.inspect.StorageInspection;
import io.tidemark.internal.metadata.TopicImage;
import io.tidemark.internal.stream.StateCheckpoint;
import io.tidemark.jvm.ProjectTree;
import java.io.IOException;
import java.io.InputStream;
import java.io.StringReader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Properties;
import java.util.stream.IntStream;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Keeps a raised format version from locking out stored data. Every version of the data directory
 * and of the backup manifest, from the first release to this build, needs a frozen sample that this
 * build reads. These checks start no node, whereas {@link FrozenDataTest} runs clusters on the
 * samples.
 */
class FormatVersionsTest {
  private static final String ADVICE =
      """
      %s is %s, but there is no sample %s.
      Most changes need no new format version, only a new feature level. If yours does (docs/internals/formats.md#change-a-format):
      - Keep reading all versions from %s on, or migrate them. FrozenDataTest must pass with the existing samples.
      - Keep writing the previous version until the cluster has the new feature level, so that a rollback works.
      - Add a sample that your build has written in the new version. Never replace an existing sample.
      """;

  @TempDir Path folder;

  @ParameterizedTest
  @EnumSource
  void every_format_version_since_the_first_release_has_a_frozen_sample(FrozenSample kind)
      throws IOException {
    assertThat(kind.currentVersion())
        .as(kind.constantName())
        .isGreaterThanOrEqualTo(kind.firstReleasedVersion);

    for (int version : kind.versions().toArray()) {
      assertTrue(
          Files.exists(kind.file(version)),
          ADVICE.formatted(
              kind.constantName(),
              kind.currentVersion(),
              kind.file(version),
              kind.firstReleasedVersion));
      Path sample = kind.unpack(version, Files.createDirectory(folder.resolve("v" + version)));
      assertThat(kind.versionsIn(sample))
          .as("the format versions in %s", kind.file(version))
          .containsOnly(version);
    }
  }

  @ParameterizedTest
  @EnumSource
  void the_samples_include_the_format_version_of_the_released_commit(FrozenSample kind)
      throws IOException {
    assumeTrue(
        Files.isDirectory(ProjectTree.ROOT.resolve(".ci")),
        "a generated edition has no folder .ci, so this is checked only in the sources");
    Properties released = new Properties();
    released.load(new StringReader(ProjectTree.read(".ci/released.properties")));

    int version = Integer.parseInt(released.getProperty(kind.label + "_format"));

    assertThat(version)
        .as(
            "%s_format in .ci/released.properties, compared with %s",
            kind.label, kind.constantName())
        .isBetween(kind.firstReleasedVersion, kind.currentVersion());
  }

  static IntStream directoryVersions() {
    return DIRECTORY.versions().filter(version -> Files.exists(DIRECTORY.file(version)));
  }

  static IntStream backupVersions() {
    return BACKUP.versions().filter(version -> Files.exists(BACKUP.file(version)));
  }

  @ParameterizedTest
  @MethodSource("directoryVersions")
  void every_log_in_the_frozen_directories_is_readable(int version) throws IOException {
    Path cluster = DIRECTORY.unpack(version, folder);

    for (String node : List.of("node-1", "node-2", "node-3")) {
      StorageInspection storage = StorageInspection.open(cluster.resolve(node));
      assertThat(storage.persistenceIds()).isNotEmpty();
      for (String id : storage.persistenceIds()) {
        assertThat(storage.inspect(id, new StorageInspection.Listener() {}).damages()).isEmpty();
      }
    }
  }

  /** A node ignores a checkpoint that it cannot read, so a running cluster would not show this. */
  @ParameterizedTest
  @MethodSource("directoryVersions")
  void the_checkpoints_in_the_frozen_directories_are_readable(int version) throws IOException {
    List<Path> checkpoints =
        FrozenSample.filesBelow(DIRECTORY.unpack(version, folder)).stream()
            .filter(file -> file.endsWith("streams"))
            .toList();

    assertThat(checkpoints).isNotEmpty();
    for (Path file : checkpoints) {
      try (InputStream in = Files.newInputStream(file)) {
        assertThat(StateCheckpoint.read(in, Files.size(file)).origin().offset()).isPositive();
      }
    }
  }

  @ParameterizedTest
  @MethodSource("backupVersions")
  void the_manifests_of_the_frozen_backups_are_readable(int version) throws IOException {
    Path store = BACKUP.unpack(version, folder);
    var catalog = new BackupCatalog(ObjectStores.open(store.toString(), ConfigFactory.empty()));

    List<Backup> backups = catalog.list();

    assertThat(backups).isNotEmpty().allMatch(it -> catalog.read(it).backup().equals(it));
    assertThat(catalog.read(backups.getLast()).topics())
        .extracting(TopicImage::name)
        .contains("orders", "__machines.accounts", "__journal");
  }
}
