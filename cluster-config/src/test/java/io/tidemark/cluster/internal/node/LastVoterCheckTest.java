package io.tidemark.cluster.internal.node;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.tidemark.internal.metadata.RegisteredBroker;
import java.util.List;
import java.util.Set;
import java.util.UUID;
import org.junit.jupiter.api.Test;

class LastVoterCheckTest {
  private static final List<String> VOTERS = List.of("a:1", "b:1", "c:1");

  private static RegisteredBroker broker(int id, boolean shuttingDown) {
    UUID any = new UUID(id, id);
    return new RegisteredBroker(
        id,
        id,
        any,
        any,
        VOTERS.get(id),
        0,
        "",
        1 << 20,
        false,
        shuttingDown,
        false,
        false,
        "",
        0,
        false,
        false);
  }

  /** Broker 0 is stopping. */
  private static boolean isLast(String controller, boolean otherStops, Integer... dead) {
    List<RegisteredBroker> brokers =
        List.of(broker(0, true), broker(1, otherStops), broker(2, false));
    return LastVoterCheck.isLast("a:1", VOTERS, controller, brokers, Set.of(dead));
  }

  @Test
  void a_stopping_node_is_not_the_last_voter_while_a_majority_is_running() {
    assertEquals(false, isLast("b:1", false));
    assertEquals(false, isLast("a:1", false, 2));
  }

  @Test
  void a_stopping_node_is_the_last_voter_when_the_other_voters_have_exited_or_are_stopping() {
    assertEquals(true, isLast("a:1", false, 1, 2));
    assertEquals(true, isLast(null, true, 2));
    assertEquals(true, isLast("b:1", true, 2), "the controller is stopping, too");
  }

  @Test
  void a_stopping_node_is_not_the_last_voter_while_the_active_controller_is_still_running() {
    assertEquals(false, isLast("c:1", true, 1));
  }
}
