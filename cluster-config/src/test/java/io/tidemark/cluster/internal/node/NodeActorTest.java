package io.tidemark.cluster.internal.node;

import static org.assertj.core.api.Assertions.assertThat;

import akka.actor.testkit.typed.javadsl.ActorTestKit;
import akka.actor.typed.Behavior;
import akka.actor.typed.javadsl.Behaviors;
import io.tidemark.common.NodeFailure;
import io.tidemark.internal.supervision.FatalFailureMonitor;
import io.tidemark.internal.version.UnsupportedFeatureLevelException;
import io.tidemark.internal.wire.ReplicaMessage;
import java.time.Duration;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

class NodeActorTest {
  private final ActorTestKit kit = ActorTestKit.create();

  @AfterEach
  void stop() {
    kit.shutdownTestKit();
  }

  @Test
  void metadata_with_an_unsupported_feature_level_fails_the_node_with_that_reason() {
    var reason = FatalFailureMonitor.get(kit.system()).failure().thenApply(NodeFailure::reason);
    Behavior<ReplicaMessage> controller =
        Behaviors.receiveMessage(
            message -> {
              throw new UnsupportedFeatureLevelException("the feature level is too high");
            });

    kit.spawn(NodeActor.create(Behaviors.ignore(), broker -> controller))
        .tell(new NodeActor.CreateQuorum());

    assertThat(reason)
        .succeedsWithin(Duration.ofSeconds(20))
        .isEqualTo(NodeFailure.Reason.UNSUPPORTED_FEATURE_LEVEL);
  }
}
