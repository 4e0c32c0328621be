package io.tidemark.cluster.internal.replica;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertEquals;

import akka.actor.testkit.typed.javadsl.ActorTestKit;
import akka.actor.testkit.typed.javadsl.ManualTime;
import com.typesafe.config.ConfigFactory;
import io.tidemark.common.NodeFailure;
import io.tidemark.internal.storage.directory.StorageDirectory;
import io.tidemark.internal.supervision.FatalFailureMonitor;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.OptionalInt;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class NodeDirectoryTest {
  private final ActorTestKit kit =
      ActorTestKit.create(
          ConfigFactory.parseString(
                  "tidemark.blocking-dispatcher.type = akka.testkit.CallingThreadDispatcherConfigurator")
              .withFallback(ManualTime.config()));

  @AfterEach
  void stop() {
    kit.shutdownTestKit();
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void a_node_with_a_duplicate_broker_id_fails_unless_it_is_accepted_within_the_grace_period(
      boolean ownerStays, @TempDir Path path) throws IOException {
    ManualTime time = ManualTime.get(kit.system());
    try (StorageDirectory storage = StorageDirectory.open(path, OptionalInt.of(1))) {
      new NodeDirectory(kit.system(), storage, new CompletableFuture<>())
          .reportDuplicateBrokerId("it runs");

      time.timePasses(Duration.ofSeconds(15));
      if (!ownerStays) {
        storage.recordCluster(new UUID(1, 1));
      }
      time.timePasses(Duration.ofSeconds(15));

      assertEquals(ownerStays, FatalFailureMonitor.get(kit.system()).hasFailed());
      assertEquals(ownerStays, Files.exists(path.resolve("duplicate-id")));
      if (ownerStays) {
        assertThat(FatalFailureMonitor.get(kit.system()).failure().thenApply(NodeFailure::reason))
            .succeedsWithin(Duration.ofSeconds(20))
            .isEqualTo(NodeFailure.Reason.DUPLICATE_BROKER_ID);
      }
    }
  }
}
