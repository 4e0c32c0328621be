package io.tidemark.testkit;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.io.InputStream;
import java.net.URI;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** An application in three JVMs. docs/testing.md shows the first test. */
@Tag("long")
class ApplicationProcessesTest {
  private static final String TOPIC = Counter.TYPE.topic();

  @RegisterExtension
  static final TidemarkProcesses NODES =
      TidemarkProcesses.threeNodes(Counter.class)
          .withPort("counter.port")
          .withSettings(id -> "counter.name = counter-" + id)
          .withArguments(id -> List.of("--verbose"))
          .withJvmOptions("-Xmx256m", "-XX:+UseSerialGC");

  @BeforeEach
  void awaitAllNodes() {
    List.of(1, 2, 3).forEach(NODES::awaitReady);
    NODES.awaitInSync(TOPIC);
  }

  @Test
  void the_count_survives_the_death_of_its_leader() throws IOException {
    int leader = NODES.leader(TOPIC, 0);
    long before = add(leader);

    NODES.kill(leader);
    assertEquals(before + 1, add(leader % 3 + 1));

    NODES.restart(leader);
    NODES.awaitReady(leader);
    assertEquals(before + 2, add(leader));
    assertEquals(1, NODES.log(leader).lines().filter(line -> line.startsWith("Counted")).count());
  }

  private static long add(int node) throws IOException {
    URI counter = URI.create("http://127.0.0.1:" + NODES.port(node, "counter.port"));
    try (InputStream response = counter.toURL().openStream()) {
      return Long.parseLong(new String(response.readAllBytes(), UTF_8));
    }
  }

  @Test
  void another_node_leads_while_the_leader_is_paused() throws IOException {
    int leader = NODES.leader(TOPIC, 0);
    long before = add(leader);

    NODES.pause(leader);
    assertEquals(before + 1, add(leader % 3 + 1));
    NODES.awaitOtherLeader(TOPIC, 0, leader);
    NODES.resume(leader);

    NODES.awaitInSync(TOPIC);
  }

  @Test
  void another_node_leads_while_the_leader_is_isolated() throws IOException {
    int leader = NODES.leader(TOPIC, 0);
    long before = add(leader);

    NODES.isolate(leader);
    assertEquals(before + 1, add(leader % 3 + 1));
    NODES.awaitOtherLeader(TOPIC, 0, leader);
    NODES.heal();

    NODES.awaitInSync(TOPIC);
  }

  @Test
  void each_node_has_its_own_settings_arguments_and_log() {
    NODES.awaitLog(2, "Started counter-2 --verbose");

    assertThat(NODES.log(1)).doesNotContain("counter-2");
    String error =
        assertThrows(IllegalArgumentException.class, () -> NODES.port(1, "other")).getMessage();
    assertTrue(error.contains("withPort(\"other\")"), error);
  }
}
