package io.tidemark.internal.standby;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.internal.controller.ControllerFixture;
import io.tidemark.internal.protocol.TopicName;
import io.tidemark.internal.protocol.controller.ControllerRequest;
import io.tidemark.internal.protocol.metadata.DeclaredRetention;
import io.tidemark.internal.protocol.metadata.StateMachineHosts;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.Test;

class InitialLoadTrackerTest {
  private final ControllerFixture cluster = ControllerFixture.withBrokers(1, 2, 3);
  private long end = 100;
  private long applied = -1;
  private ReleaseCheckStatus releaseCheck = ReleaseCheckStatus.PASSED;
  private final InitialLoadTracker load =
      new InitialLoadTracker(1, id -> end, id -> applied, id -> releaseCheck);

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
    // This is what the node assumes for a standby that has not reported its status.
    releaseCheck = ReleaseCheckStatus.RUNNING;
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

  @Test
  void the_initial_load_waits_for_the_release_check_after_all_records_are_applied() {
    declare(TopicName.LOCKS, 1);
    applied = 100;
    releaseCheck = ReleaseCheckStatus.RUNNING;
    assertFalse(isDone(0, TopicName.LOCKS));

    releaseCheck = ReleaseCheckStatus.PASSED;
    assertTrue(isDone(1, TopicName.LOCKS));
  }

  @Test
  void a_stalled_release_check_keeps_the_node_waiting() {
    declare(TopicName.LOCKS, 1);
    releaseCheck = ReleaseCheckStatus.RUNNING;

    assertFalse(isDone(0, TopicName.LOCKS));
    assertFalse(isDone(2 * InitialLoadTracker.STALL_TIMEOUT_NANOS, TopicName.LOCKS));
  }

  @Test
  void the_release_check_of_a_rollback_is_awaited_only_until_progress_stalls() {
    declare(TopicName.LOCKS, 1);
    applied = 100;
    releaseCheck = ReleaseCheckStatus.RUNNING_OPTIONAL;

    assertFalse(isDone(0, TopicName.LOCKS));
    assertTrue(isDone(InitialLoadTracker.STALL_TIMEOUT_NANOS, TopicName.LOCKS));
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
