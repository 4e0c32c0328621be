package io.tidemark.entities;

import static io.tidemark.entities.SharedNode.result;

import com.typesafe.config.ConfigUtil;
import io.tidemark.testkit.TidemarkTestKit;
import java.io.IOException;
import java.nio.file.FileSystem;
import java.nio.file.FileSystems;
import java.nio.file.Path;
import org.apache.commons.io.file.PathUtils;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * The directory and the backup of an application on 0.1.0, which all later builds continue from.
 */
@Tag("long")
@Tag("formats")
class FrozenClusterTest {
  private static final Path FILE = Path.of("src/test/resources/formats/0.1.0.zip");

  /** The samples grow old, and their group offsets must not expire. */
  private static final String SETTINGS =
      """
      include required(classpath("tidemark-journal.conf"))
      akka.cluster.downing-provider-class = akka.cluster.sbr.SplitBrainResolverProvider
      tidemark.replication.flush = each-commit
      tidemark.groups.offsets-retention = 36500 d
      """;

  @TempDir Path samples;

  @BeforeEach
  void unpack() throws IOException {
    try (FileSystem zip = FileSystems.newFileSystem(FILE)) {
      PathUtils.copyDirectory(zip.getPath("/"), samples);
    }
  }

  @Test
  void a_node_recovers_from_a_data_directory_written_by_the_first_release() {
    try (TidemarkTestKit kit = start(setting("storage.directory", samples.resolve("node")))) {
      new FrozenApplication(kit).check();
    }
  }

  @Test
  void a_new_cluster_restores_a_backup_written_by_the_first_release() {
    try (TidemarkTestKit kit = start(setting("restore.from", samples.resolve("store")))) {
      result(kit.client().admin().backups().finishRestore());
      new FrozenApplication(kit).check();
    }
  }

  private static String setting(String name, Path path) {
    return "tidemark." + name + " = " + ConfigUtil.quoteString(path.toString()) + "\n";
  }

  private static TidemarkTestKit start(String settings) {
    return TidemarkTestKit.singleNode().withSettings(SETTINGS).withSettings(id -> settings).start();
  }
}
