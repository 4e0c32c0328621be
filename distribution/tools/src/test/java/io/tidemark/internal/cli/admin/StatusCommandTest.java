package io.tidemark.internal.cli.admin;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.tidemark.cluster.internal.FreePorts;
import io.tidemark.internal.cli.Main;
import org.junit.jupiter.api.Test;

class StatusCommandTest {
  @Test
  void status_exits_with_3_for_an_unreachable_node_and_with_2_for_a_malformed_address() {
    assertEquals(
        3, Main.execute("status", "--json", "--at", "127.0.0.1:" + FreePorts.find(1).get(0)));
    assertEquals(2, Main.execute("status", "--at", "127.0.0.1"));
    assertEquals(2, Main.execute("status", "--at", "127.0.0.1:99999"));
  }
}
