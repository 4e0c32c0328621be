package io.tidemark.internal.quorum;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.tidemark.internal.controller.ControllerFixture;
import java.util.List;
import java.util.UUID;
import org.junit.jupiter.api.Test;

class StaleDirectoryCheckTest {
  private static final List<String> VOTERS = List.of("host1:1", "host2:1");

  @Test
  void after_a_forced_recovery_the_survivor_invites_voters_that_its_metadata_lacks() {
    ControllerFixture cluster = ControllerFixture.withBrokers(4);
    var survivor =
        new StaleDirectoryCheck(new UUID(4, 0), () -> 1, () -> null, () -> cluster.image);
    assertEquals(VOTERS, survivor.toGreet(0, VOTERS));

    cluster.start(1);

    assertEquals(List.of(), survivor.toGreet(2_000_000_000, VOTERS));
  }

  @Test
  void a_grown_cluster_invites_the_only_node_of_its_settings_while_that_is_away() {
    ControllerFixture cluster = ControllerFixture.withBrokers(4);
    var controller =
        new StaleDirectoryCheck(new UUID(4, 0), () -> 0, () -> null, () -> cluster.image);
    List<String> first = List.of("host1:1");

    assertEquals(List.of(), controller.toGreet(0, VOTERS));
    assertEquals(first, controller.toGreet(0, first));

    cluster.start(1);
    assertEquals(List.of(), controller.toGreet(2_000_000_000, first));
  }
}
