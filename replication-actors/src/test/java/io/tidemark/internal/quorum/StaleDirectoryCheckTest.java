package io.tidemark.internal.quorum;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.tidemark.internal.controller.ControllerFixture;
import java.util.List;
import java.util.UUID;
import org.junit.jupiter.api.Test;

class StaleDirectoryCheckTest {
  private static final List<String> VOTERS = List.of("host1:1", "host2:1");

  @Test
  void after_a_forced_recovery_hellos_are_sent_to_the_configured_voters_until_one_registers() {
    ControllerFixture cluster = ControllerFixture.withBrokers(4);
    var survivor =
        new StaleDirectoryCheck(new UUID(4, 0), () -> 1, () -> null, () -> cluster.image);
    assertEquals(VOTERS, survivor.pollAddressesToContact(0, VOTERS));

    cluster.start(1);

    assertEquals(List.of(), survivor.pollAddressesToContact(2_000_000_000, VOTERS));
  }

  @Test
  void a_grown_cluster_sends_hellos_to_its_only_configured_voter_until_that_node_registers() {
    ControllerFixture cluster = ControllerFixture.withBrokers(4);
    var controller =
        new StaleDirectoryCheck(new UUID(4, 0), () -> 0, () -> null, () -> cluster.image);
    List<String> first = List.of("host1:1");

    assertEquals(List.of(), controller.pollAddressesToContact(0, VOTERS));
    assertEquals(first, controller.pollAddressesToContact(0, first));

    cluster.start(1);
    assertEquals(List.of(), controller.pollAddressesToContact(2_000_000_000, first));
  }
}
