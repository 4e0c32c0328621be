package io.tidemark.internal.security;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.Optional;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class ConnectionLimitsTest {
  private static InetAddress host(int number) {
    return new InetSocketAddress("127.0.0." + number, 0).getAddress();
  }

  @Test
  void idle_unauthenticated_connections_evict_each_other_but_not_a_client_from_another_address() {
    ConnectionLimits<Integer> limits =
        new ConnectionLimits<>(new ConnectionLimits.Maximum(1_000, 1_000));
    limits.add(0, host(1));

    List<Integer> closed =
        IntStream.range(1, 2_000)
            .boxed()
            .flatMap(it -> limits.add(it, host(2 + it % 3)).stream())
            .toList();

    assertEquals(2_000 - ConnectionLimits.MAX_UNAUTHENTICATED, closed.size());
    assertFalse(closed.contains(0));
  }

  @Test
  void at_the_limit_new_connections_are_rejected_and_authenticated_connections_are_never_evicted() {
    ConnectionLimits<String> limits = new ConnectionLimits<>(new ConnectionLimits.Maximum(2, 1));
    limits.add("idle", host(1));

    assertEquals(Optional.of("idle"), limits.add("first", host(1)));
    limits.remove("idle");
    limits.markAuthenticated("first");
    assertEquals(Optional.of("same host"), limits.add("same host", host(1)));
    assertEquals(Optional.empty(), limits.add("second", host(2)));
    limits.markAuthenticated("second");
    assertEquals(Optional.of("third"), limits.add("third", host(3)));
    limits.remove("first");
    assertEquals(Optional.empty(), limits.add("third", host(1)));
  }
}
