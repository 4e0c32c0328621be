package io.tidemark.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/**
 * Checks that {@code tidemark-standalone.conf} only tunes performance and shortens Akka's waits.
 * Many tests run with that file, but no application does. A setting there that makes nodes more
 * reliable would hide a fault that only users see, so it belongs in {@code tidemark-node.conf}.
 */
class StandaloneSettingsTest {
  /** Every application decides these for itself. */
  private static final List<String> CHOICES =
      List.of("tidemark.auto-start", "akka.remote.artery.canonical.hostname");

  private static final List<String> TUNING =
      List.of(
          "akka.actor.default-dispatcher.fork-join-executor.parallelism-min",
          "akka.remote.artery.advanced.buffer-pool-size");

  private static final List<String> SHORTENED_WAITS =
      List.of(
          "akka.cluster.gossip-interval",
          "akka.cluster.leader-actions-interval",
          "akka.coordinated-shutdown.phases.cluster-exiting.timeout",
          "akka.coordinated-shutdown.phases.cluster-sharding-shutdown-region.timeout");

  private final Config standalone =
      ConfigFactory.parseResources("tidemark-standalone.conf").resolve();
  private final Config includes =
      ConfigFactory.parseResources("tidemark-node.conf")
          .withFallback(ConfigFactory.parseResources("tidemark-logging.conf"))
          .resolve();
  private final Config akka = ConfigFactory.defaultReference();

  @Test
  void standalone_nodes_differ_from_embedded_nodes_only_in_tuning_and_waits() {
    Stream<String> differences =
        standalone.entrySet().stream()
            .filter(setting -> !includes.entrySet().contains(setting))
            .map(Map.Entry::getKey);

    assertThat(differences)
        .containsExactlyInAnyOrderElementsOf(
            Stream.of(CHOICES, TUNING, SHORTENED_WAITS).flatMap(List::stream).toList());
  }

  @Test
  void the_membership_and_shutdown_timings_of_standalone_nodes_are_shorter_than_the_defaults() {
    assertThat(SHORTENED_WAITS)
        .allSatisfy(
            path -> assertThat(standalone.getDuration(path)).isLessThan(akka.getDuration(path)));
  }
}
