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
  void a_port_and_its_two_successors_are_never_handed_out_twice_even_while_unbound() {
    Set<Integer> ports = new HashSet<>();
    for (int i = 0; i < 100; i++) {
      int port = FreePorts.find(1).get(0);
      ports.addAll(List.of(port, port + 1, port + 2));
    }

    assertEquals(300, ports.size());
  }

  @Test
  void
      the_first_port_of_the_reserved_block_stays_bound_so_that_no_other_process_claims_the_block() {
    int first = FreePorts.find(1).get(0) / 500 * 500;

    assertThrows(
        IOException.class,
        () -> new ServerSocket(first, 1, InetAddress.getByName("127.0.0.1")).close());
  }
}
