package io.tidemark.internal.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertEquals;

import com.fasterxml.jackson.databind.JsonNode;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("long")
class AttackTest {
  @TempDir private Path dir;

  @Test
  void a_hostile_client_cannot_crash_a_node_force_a_controller_election_or_read_a_record()
      throws Exception {
    attack("secret --moves 1000");
  }

  /** Makes fewer attacks, because the ciphers are slow without the C2 compiler. */
  @Test
  @Tag("share-chaos")
  void with_tls_a_hostile_client_cannot_crash_a_node_force_a_controller_election_or_read_a_record()
      throws Exception {
    attack("tls --moves 400 --hoarders 20");
  }

  private void attack(String security) throws Exception {
    // The timeouts are long, so that other tests on the same machine cause no election.
    String arguments =
        """
        chaos attack --security %s --warmup 2 --seconds 1 --partitions 3 --json
        --node-option=-XX:+UseSerialGC --node-option=-XX:TieredStopAtLevel=1
        --node-option=-Dtidemark.controller.fetch-timeout=10s
        --node-option=-Dtidemark.controller.session-timeout=10s
        """
            .formatted(security);

    CommandLineProcess chaos = new CommandLineProcess(dir, List.of(arguments.split("\\s+")));

    assertEquals(0, chaos.awaitExit(), () -> chaos.output() + chaos.error());
    JsonNode found = chaos.json();
    assertThat(found.get("connections").intValue()).as(found::toString).isGreaterThan(3_000);
    assertThat(found.get("allowedBatches").intValue()).as(found::toString).isGreaterThan(0);
    assertThat(found.get("warnings").intValue()).as(found::toString).isLessThan(100);
  }
}
