package io.tidemark.quorum;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.tidemark.controller.ControllerFixture;
import java.util.List;
import java.util.UUID;
import org.junit.jupiter.api.Test;

class DirectoryCheckTest {
  private static final List<String> VOTERS = List.of("host1:1", "host2:1");

  @Test
  void after_a_forced_recovery_the_survivor_invites_voters_that_its_metadata_lacks() {
    ControllerFixture cluster = ControllerFixture.withBrokers(4);
    var survivor = new DirectoryCheck(new UUID(4, 0), () -> 1, () -> null, () -> cluster.image);
    assertEquals(VOTERS, survivor.toGreet(0, VOTERS));

    cluster.start(1);

    assertEquals(List.of(), survivor.toGreet(2_000_000_000, VOTERS));
  }
}
