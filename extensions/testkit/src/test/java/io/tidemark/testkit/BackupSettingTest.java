package io.tidemark.testkit;

import io.tidemark.internal.supervision.BackgroundFailures;
import java.nio.file.Path;
import java.time.Duration;
import java.util.stream.Stream;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("long")
class BackupSettingTest {
  @TempDir Path store;

  @Test
  void a_node_without_the_backup_url_of_the_other_nodes_is_reported() {
    try (TidemarkTestKit kit =
        TidemarkTestKit.threeNodes()
            .withSettings(id -> id == 3 ? "" : BackupTest.settings(store))
            .start()) {
      Awaitility.await()
          .atMost(Duration.ofMinutes(1))
          .until(
              () ->
                  Stream.of(1, 2, 3)
                      .flatMap(id -> BackgroundFailures.get(kit.node(id)).current().stream())
                      .anyMatch(it -> it.reason().contains("has no tidemark.backup.url")));
    }
  }
}
