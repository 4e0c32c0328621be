package io.tidemark.cluster.internal;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;

class FreePortsTest {
  @Test
  void ports_that_are_not_bound_yet_are_not_given_again_nor_are_the_next_two() {
    Set<Integer> ports = new HashSet<>();
    for (int i = 0; i < 100; i++) {
      int port = FreePorts.find(1).get(0);
      ports.addAll(List.of(port, port + 1, port + 2));
    }

    assertEquals(300, ports.size());
  }

  @Test
  void nobody_else_can_claim_the_block_of_this_process() {
    int first = FreePorts.find(1).get(0) / 500 * 500;

    assertThrows(
        IOException.class,
        () -> new ServerSocket(first, 1, InetAddress.getByName("127.0.0.1")).close());
  }
}
