package io.tidemark.testkit;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.tidemark.common.ErrorCode;
import io.tidemark.machines.MachineException;
import io.tidemark.machines.Machines;
import io.tidemark.recipes.ReplicatedMap;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("long")
class MachinesStopTest {
  @Test
  void a_stopped_client_fails_its_requests_and_leaves_its_actor_system_working() {
    try (TidemarkTestKit kit = TidemarkTestKit.singleNode().start()) {
      Machines node = Machines.get(kit.node(1).classicSystem());
      var hosted = ReplicatedMap.of(node, "owners", String.class);
      Machines client = Machines.connect(kit.node(1), kit.addresses());
      var remote = ReplicatedMap.of(client, "owners", String.class);
      await(remote.put("key", "before"));

      await(client.stop());
      await(client.stop());

      assertThatThrownBy(() -> await(remote.put("key", "after")))
          .cause()
          .isInstanceOfSatisfying(
              MachineException.class,
              failure -> assertThat(failure.error()).isEqualTo(ErrorCode.CLIENT_CLOSED));
      assertThatThrownBy(() -> await(node.stop())).hasCauseInstanceOf(IllegalStateException.class);
      assertThat(await(hosted.get("key")).orElseThrow().value()).isEqualTo("before");
    }
  }

  private static <T> T await(CompletionStage<T> stage) {
    return stage.toCompletableFuture().orTimeout(90, TimeUnit.SECONDS).join();
  }
}
