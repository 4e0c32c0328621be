package io.tidemark.management;

import static org.assertj.core.api.Assertions.assertThat;

import akka.actor.ActorSystem;
import akka.actor.ExtendedActorSystem;
import akka.management.HealthCheckSettings;
import akka.management.javadsl.HealthChecks;
import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import io.tidemark.internal.supervision.FatalFailureMonitor;
import org.junit.jupiter.api.Test;

/** The probe needs neither a node nor remoting, so the test starts neither. */
class LivenessProbeTest {
  private static final String SETTINGS =
      """
      include required(classpath("tidemark-node.conf"))
      akka.actor.provider = local
      akka.management.health-checks { readiness-checks.tidemark = "", check-timeout = 60 s }
      """;

  @Test
  void the_liveness_probe_of_akka_management_fails_after_a_fatal_failure() {
    Config config = ConfigFactory.load(ConfigFactory.parseString(SETTINGS));
    ActorSystem system = ActorSystem.create("shop", config);
    try {
      var checks =
          new HealthChecks(
              (ExtendedActorSystem) system,
              HealthCheckSettings.create(config.getConfig("akka.management.health-checks")));
      assertThat(checks.alive().toCompletableFuture().join()).isTrue();

      FatalFailureMonitor.get(system).reportFailure("test", new IllegalStateException("planned"));

      assertThat(checks.alive().toCompletableFuture().join()).isFalse();
    } finally {
      system.terminate();
    }
  }
}
