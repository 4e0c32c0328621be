package io.tidemark.cluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import akka.actor.typed.ActorSystem;
import akka.actor.typed.javadsl.Behaviors;
import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import io.tidemark.client.BackupAdmin;
import io.tidemark.client.RestoreOptions;
import io.tidemark.client.TidemarkClient;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * This module's class path lacks the backup module, as does that of an application without backups.
 */
class WithoutBackupModuleTest {
  private static final String DEPENDENCY = "dependency tidemark-backup";

  @TempDir private Path dir;
  private ActorSystem<Void> system;

  private Config config(Map<String, ?> settings) {
    Map<String, ?> node =
        Map.of(
            "akka.remote.artery.canonical", Map.of("hostname", "127.0.0.1", "port", 0),
            "tidemark.broker.id", 1,
            "tidemark.ports", Map.of("client", 0, "data", 0),
            "tidemark.storage.directory", dir.toString(),
            "tidemark.controller.voters", List.of("127.0.0.1:0"));
    return ConfigFactory.load(
        ConfigFactory.parseMap(settings)
            .withFallback(ConfigFactory.parseMap(node))
            .withFallback(ConfigFactory.parseResources("tidemark-node.conf")));
  }

  private Tidemark start(Map<String, ?> settings) {
    system = ActorSystem.create(Behaviors.empty(), "shop", config(settings));
    return Tidemark.get(system);
  }

  private static <T> T await(CompletionStage<T> stage) {
    return stage.toCompletableFuture().orTimeout(1, TimeUnit.MINUTES).join();
  }

  @AfterEach
  void stop() {
    if (system != null) {
      system.terminate();
      await(system.getWhenTerminated());
    }
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "tidemark.backup.url",
        "tidemark.backup.retention",
        "tidemark.restore.from",
        "tidemark.restore.drill",
        "tidemark.backup-dispatcher.executor"
      })
  void a_setting_of_the_module_is_rejected_with_the_name_of_the_dependency(String path) {
    assertThatIllegalArgumentException()
        .isThrownBy(() -> Tidemark.checkSettings(config(Map.of(path, "value"))))
        .withMessageContaining(DEPENDENCY);
  }

  /**
   * Unknown system properties are otherwise allowed, because they may be meant for another library.
   */
  @ParameterizedTest
  @ValueSource(strings = {"tidemark.backup.url", "tidemark.restore.from"})
  void a_store_that_is_given_as_a_system_property_is_rejected_too(String path) {
    Config config = config(Map.of(path, "/mnt/backups"));
    System.setProperty(path, "/mnt/backups");
    try {
      assertThatIllegalArgumentException()
          .isThrownBy(() -> Tidemark.checkSettings(config))
          .withMessageContainingAll(path, DEPENDENCY);
    } finally {
      System.clearProperty(path);
    }
  }

  @Test
  void a_node_with_a_backup_url_refuses_to_start() {
    assertThatThrownBy(() -> start(Map.of("tidemark.backup.url", "/mnt/backups")))
        .hasStackTraceContaining(DEPENDENCY);
  }

  @Test
  void backup_requests_fail_with_the_name_of_the_dependency_and_topics_can_be_deleted() {
    Tidemark node = start(Map.of());
    node.joinCluster(() -> {});
    await(node.whenReady());
    TidemarkClient client = node.client();
    BackupAdmin backups = client.admin().backups();
    await(client.createTopic("orders", 1, 1, Map.of()));

    for (CompletionStage<?> request :
        List.of(
            backups.take(progress -> {}),
            backups.list("/mnt/backups"),
            backups.verify("/mnt/backups", progress -> {}),
            backups.restore(RestoreOptions.from("/mnt/backups"), progress -> {}),
            backups.cancelRestore())) {
      assertThatThrownBy(() -> await(request)).hasMessageContaining(DEPENDENCY);
    }
    await(client.admin().deleteTopic("orders"));

    assertThat(await(backups.status()).enabled()).isFalse();
    assertThat(await(client.admin().listTopics())).doesNotContainKey("orders");
  }
}
