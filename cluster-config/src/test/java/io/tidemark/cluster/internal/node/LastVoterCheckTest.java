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
    UUID anyUuid = new UUID(id, id);
    return new RegisteredBroker(
        id,
        /* epoch= */ id,
        anyUuid,
        anyUuid,
        VOTERS.get(id),
        /* livenessPort= */ 0,
        /* rack= */ "",
        /* maxMessageBytes= */ 1 << 20,
        /* fenced= */ false,
        shuttingDown,
        /* interrupted= */ false,
        /* expired= */ false,
        /* kafkaAddress= */ "",
        /* clientPort= */ 0,
        /* revoked= */ false,
        /* expiredWhileFenced= */ false,
        /* started= */ false);
  }

  /** Broker 0 is stopping. */
  private static boolean isLast(String controller, boolean otherStops, Integer... dead) {
    List<RegisteredBroker> brokers =
        List.of(
            broker(0, /* shuttingDown= */ true),
            broker(1, otherStops),
            broker(2, /* shuttingDown= */ false));
    return LastVoterCheck.isQuorumLost("a:1", VOTERS, controller, brokers, Set.of(dead), Set.of());
  }

  @Test
  void a_stopping_node_is_not_the_last_voter_while_a_majority_is_running() {
    assertEquals(false, isLast(/* controller= */ "b:1", /* otherStops= */ false));
    assertEquals(false, isLast(/* controller= */ "a:1", /* otherStops= */ false, /* dead...= */ 2));
  }

  @Test
  void a_stopping_node_is_the_last_voter_when_the_other_voters_have_exited_or_are_stopping() {
    assertEquals(
        true, isLast(/* controller= */ "a:1", /* otherStops= */ false, /* dead...= */ 1, 2));
    assertEquals(true, isLast(/* controller= */ null, /* otherStops= */ true, /* dead...= */ 2));
    assertEquals(
        true,
        isLast(/* controller= */ "b:1", /* otherStops= */ true, /* dead...= */ 2),
        "the controller is stopping, too");
  }

  @Test
  void a_stopping_node_is_not_the_last_voter_while_the_active_controller_is_still_running() {
    assertEquals(false, isLast(/* controller= */ "c:1", /* otherStops= */ true, /* dead...= */ 1));
  }

  @Test
  void a_leaving_member_counts_as_a_stopped_voter_but_a_new_process_at_its_address_does_not() {
    RegisteredBroker running = broker(1, /* shuttingDown= */ false);
    List<RegisteredBroker> brokers = List.of(running, broker(2, /* shuttingDown= */ true));
    long predecessorUid = running.uid() + 100;

    assertEquals(true, isLast(brokers, /* leavingUid= */ running.uid()));
    assertEquals(false, isLast(brokers, /* leavingUid= */ predecessorUid));
  }

  private static boolean isLast(List<RegisteredBroker> brokers, long leavingUid) {
    return LastVoterCheck.isQuorumLost("a:1", VOTERS, "a:1", brokers, Set.of(), Set.of(leavingUid));
  }
}
