package io.tidemark.internal.backup.actor;

import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import io.tidemark.cluster.Tidemark;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The module's settings are checked together with the node's, before anything starts. */
class BackupModuleSettingsTest {
  private static void check(String settings) {
    Config node =
        ConfigFactory.parseString(
            """
            akka.remote.artery.canonical.hostname = "127.0.0.1"
            tidemark.broker.id = 1
            tidemark.controller.voters = ["127.0.0.1:2552"]
            tidemark.storage.directory = data
            """);
    Tidemark.checkSettings(
        ConfigFactory.load(
            ConfigFactory.parseString(settings)
                .withFallback(node)
                .withFallback(ConfigFactory.parseResources("tidemark-node.conf"))));
  }

  @Test
  void a_directory_is_accepted_as_the_store() {
    check("tidemark.backup.url = /mnt/backups, tidemark.restore.from = /mnt/backups");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "tidemark.backup.url | ftp://host/backups | no store has the scheme ftp",
        "tidemark.backup.url | s3://bucket/backups | dependency tidemark-s3",
        "tidemark.backup.upload-interval | 99ms | 100 ms to 86400000 ms",
        "tidemark.backup.object-size | 1023 | 1024 to 268435456 bytes",
        "tidemark.backup.interval | 2d | 100 ms to 86400000 ms",
        "tidemark.backup.retention | 999ms | 1000 ms to",
        "tidemark.backup.new-cluster-address | host | empty, or host:port",
        "tidemark.restore.from | ftp://host/backups | no store has the scheme ftp",
        "tidemark.restore.time | yesterday | a time with its zone",
        "tidemark.restore.cluster | first | an ID from",
      })
  void an_invalid_value_is_reported_with_its_path(String path, String value, String advice) {
    assertThatIllegalArgumentException()
        .isThrownBy(() -> check("%s = \"%s\"".formatted(path, value)))
        .withMessageContainingAll(path, advice);
  }

  @Test
  void a_store_is_rejected_if_the_module_is_left_out() {
    assertThatIllegalArgumentException()
        .isThrownBy(
            () -> check("tidemark.backup.url = /mnt/backups, tidemark.modules.backup = \"\""))
        .withMessageContaining("dependency tidemark-backup");
  }
}
