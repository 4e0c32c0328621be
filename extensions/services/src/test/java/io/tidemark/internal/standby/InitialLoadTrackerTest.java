package io.tidemark.internal.standby;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.internal.controller.ControllerFixture;
import io.tidemark.internal.protocol.TopicName;
import io.tidemark.internal.protocol.controller.ControllerRequest;
import io.tidemark.internal.protocol.metadata.DeclaredRetention;
import io.tidemark.internal.protocol.metadata.StateMachineHosts;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.Test;

class InitialLoadTrackerTest {
  private final ControllerFixture cluster = ControllerFixture.withBrokers(1, 2, 3);
  private long end = 100;
  private long applied = -1;
  private final InitialLoadTracker load = new InitialLoadTracker(1, id -> end, id -> applied);

  private void declare(String topic, int node) {
    cluster.request(
        new ControllerRequest.HostState(
            new ControllerRequest.CreateTopic(cluster.newTopicId(), topic, 1, 3, Map.of()),
            new StateMachineHosts.Host(
                node, cluster.image.brokers().get(node).incarnation(), DeclaredRetention.NONE)));
  }

  private boolean isDone(long now, String... hosted) {
    return load.isDone(cluster.image, Set.of(hosted), now);
  }

  @Test
  void the_initial_load_waits_only_for_records_that_were_in_the_log_when_it_began() {
    declare(TopicName.LOCKS, 1);
    applied = 99;
    assertFalse(isDone(0, TopicName.LOCKS));

    end = 200;
    applied = 100;
    assertTrue(isDone(1, TopicName.LOCKS));
  }

  @Test
  void the_initial_load_waits_for_the_replicated_journal_until_progress_stalls() {
    declare(TopicName.JOURNAL, 2);
    assertFalse(isDone(0));
    applied = 50;
    assertFalse(isDone(InitialLoadTracker.STALL_TIMEOUT_NANOS));
    assertTrue(isDone(2 * InitialLoadTracker.STALL_TIMEOUT_NANOS));
  }

  @Test
  void the_initial_load_does_not_wait_for_a_state_machine_type_that_is_not_started() {
    declare(TopicName.LOCKS, 1);
    assertTrue(isDone(0));
  }

  private List<String> missingOn(int node, Set<String> hosted, String... retired) {
    return MissingMachineTypes.find(node, cluster.image, hosted, Set.of(retired));
  }

  private void restart(int node) {
    cluster.reportCrash(node);
    cluster.restart(node, 2, true);
  }

  @Test
  void after_a_restart_a_state_machine_type_is_reported_missing_until_it_is_started_or_retired() {
    declare(TopicName.LOCKS, 1);
    declare(TopicName.MACHINES + "map.prices", 1);
    declare(TopicName.JOURNAL, 1);
    restart(1);

    assertEquals(List.of("locks", "map.prices"), missingOn(1, Set.of()));
    assertEquals(List.of(), missingOn(1, Set.of(TopicName.LOCKS), "map.prices"));
    assertEquals(List.of(), missingOn(2, Set.of()));
  }

  @Test
  void a_state_machine_type_stays_missing_on_a_node_when_another_node_restarts_and_declares_it() {
    declare(TopicName.LOCKS, 1);
    declare(TopicName.LOCKS, 2);
    restart(1);
    restart(2);
    declare(TopicName.LOCKS, 2);

    assertEquals(List.of("locks"), missingOn(1, Set.of()));
    assertEquals(2, cluster.image.hosting(TopicName.LOCKS).hosts().size());
  }

  @Test
  void the_initial_load_waits_neither_for_topic_creation_nor_for_nodes_that_are_down() {
    assertTrue(isDone(0, TopicName.LOCKS));
    declare(TopicName.LOCKS, 1);
    cluster.reportCrash(2);
    cluster.reportCrash(3);
    assertTrue(isDone(0, TopicName.LOCKS));
  }
}
