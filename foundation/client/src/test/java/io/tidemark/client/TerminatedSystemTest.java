package io.tidemark.client;

import static org.assertj.core.api.Assertions.assertThat;

import akka.actor.testkit.typed.javadsl.ActorTestKit;
import com.typesafe.config.ConfigFactory;
import io.tidemark.common.ErrorCode;
import io.tidemark.common.TidemarkException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletionStage;
import org.junit.jupiter.api.Test;

class TerminatedSystemTest {
  @Test
  void requests_return_a_failed_stage_after_the_actor_system_has_terminated() {
    ActorTestKit kit = ActorTestKit.create("terminated", ConfigFactory.load());
    List<String> bootstrap = List.of("127.0.0.1:1");
    List<TidemarkClient> clients =
        List.of(
            TidemarkClient.connectByRemoting(kit.system(), bootstrap),
            TidemarkClient.connect(kit.system(), bootstrap));

    kit.shutdownTestKit();

    for (TidemarkClient client : clients) {
      assertClosed(client.describeTopic("orders"));
      assertClosed(client.describeCluster());
      assertClosed(client.admin().listTopics());
      assertClosed(client.admin().deleteTopic("orders"));
      assertClosed(client.admin().addVoter(2));
      assertClosed(client.admin().describeQuorum());
      assertClosed(client.admin().listGroups());
      assertClosed(client.admin().describeGroup("billing"));
      assertClosed(client.admin().acls().list());
      assertClosed(client.admin().compact("orders"));
    }
  }

  private static void assertClosed(CompletionStage<?> result) {
    assertThat(result)
        .failsWithin(Duration.ofSeconds(10))
        .withThrowableThat()
        .havingCause()
        .isInstanceOfSatisfying(
            TidemarkException.class,
            failure -> assertThat(failure.error()).isEqualTo(ErrorCode.CLIENT_CLOSED));
  }
}
