package io.tidemark.cluster.internal.join;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.tidemark.cluster.internal.join.ClusterJoinCore.Decision;
import io.tidemark.cluster.internal.join.ClusterJoinCore.JoinState;
import java.util.List;
import org.junit.jupiter.api.Test;

class ClusterJoinCoreTest {
  private static final Decision WAIT = new Decision.Wait();
  private static final Decision FORM = new Decision.Form();

  private final ClusterJoinCore choice = new ClusterJoinCore("a", List.of("a", "b", "c"));

  private static JoinState alone(String leader, boolean registered) {
    return new JoinState(leader, registered, false, null);
  }

  private static JoinState in(String leader, String oldest) {
    return new JoinState(leader, true, true, oldest);
  }

  @Test
  void a_member_of_the_leaders_cluster_asks_seldom_but_a_new_leader_at_once() {
    choice.decide(in("b", "b"), 0);
    choice.answered("b", true, "b", 0);
    choice.decide(in("b", "b"), 1);
    assertEquals(List.of(), choice.toAsk(in("b", "b")));

    long later = ClusterJoinCore.CONFIRMED_NANOS;
    choice.decide(in("b", "b"), later);
    assertEquals(List.of("b"), choice.toAsk(in("b", "b")));

    choice.answered("b", true, "b", later);
    choice.decide(in("b", "b"), later);
    choice.decide(in("c", "b"), later);
    assertEquals(List.of("c"), choice.toAsk(in("c", "b")));
  }

  @Test
  void a_node_waits_while_the_quorum_has_no_leader() {
    assertEquals(WAIT, choice.decide(alone(null, true), 0));
    assertEquals(List.of(), choice.toAsk(alone(null, true)));
  }

  @Test
  void the_leader_forms_a_cluster_when_no_voter_has_joined_one() {
    assertEquals(WAIT, choice.decide(alone("a", true), 0));
    assertEquals(List.of("b", "c"), choice.toAsk(alone("a", true)));
    choice.answered("b", false, null, 1);
    assertEquals(WAIT, choice.decide(alone("a", true), 1));

    choice.answered("c", false, null, 2);

    assertEquals(FORM, choice.decide(alone("a", true), 2));
  }

  @Test
  void a_leader_forms_no_cluster_before_the_quorum_follows_it() {
    choice.decide(alone("a", false), 0);
    choice.answered("b", false, null, 1);
    choice.answered("c", false, null, 1);

    assertEquals(WAIT, choice.decide(alone("a", false), 1));
  }

  @Test
  void a_leader_joins_a_voter_that_is_in_a_cluster_already() {
    choice.decide(alone("a", true), 0);
    choice.answered("b", false, null, 1);
    choice.answered("c", true, "c#1", 1);

    assertEquals(new Decision.Join("c"), choice.decide(alone("a", true), 1));
  }

  @Test
  void a_leader_joins_the_cluster_of_a_node_that_has_outlived_all_voters() {
    choice.nodesChanged(List.of("a", "b", "c"), List.of("a", "d"));
    choice.decide(alone("a", true), 0);
    assertEquals(List.of("b", "c", "d"), choice.toAsk(alone("a", true)));
    choice.answered("b", false, null, 1);
    choice.answered("c", false, null, 1);
    assertEquals(WAIT, choice.decide(alone("a", true), 1));
    choice.answered("d", true, "d#1", 2);

    assertEquals(new Decision.Join("d"), choice.decide(alone("a", true), 2));
  }

  @Test
  void a_silent_voter_is_considered_down_after_a_timeout() {
    choice.decide(alone("a", true), 0);
    long almost = ClusterJoinCore.SILENCE_NANOS - 1;
    choice.answered("b", false, null, almost);
    assertEquals(WAIT, choice.decide(alone("a", true), almost));

    assertEquals(FORM, choice.decide(alone("a", true), almost + 1));
  }

  @Test
  void no_cluster_is_formed_without_a_majority_of_voters() {
    choice.decide(alone("a", true), 0);

    assertEquals(WAIT, choice.decide(alone("a", true), 100 * ClusterJoinCore.SILENCE_NANOS));
  }

  @Test
  void stale_responses_and_responses_from_before_a_leader_change_are_ignored() {
    choice.decide(alone("a", true), 0);
    choice.answered("b", false, null, 1);
    choice.answered("c", false, null, 1);
    assertEquals(WAIT, choice.decide(alone("a", true), ClusterJoinCore.FRESH_NANOS + 2));
    choice.answered("b", false, null, ClusterJoinCore.FRESH_NANOS + 3);
    choice.answered("c", false, null, ClusterJoinCore.FRESH_NANOS + 3);

    choice.decide(alone("b", true), ClusterJoinCore.FRESH_NANOS + 4);

    assertEquals(WAIT, choice.decide(alone("a", true), ClusterJoinCore.FRESH_NANOS + 5));
  }

  @Test
  void all_others_join_the_leader_when_it_is_in_a_cluster() {
    choice.decide(alone("b", true), 0);
    assertEquals(List.of("b"), choice.toAsk(alone("b", true)));
    choice.answered("b", false, null, 1);
    assertEquals(WAIT, choice.decide(alone("b", true), 1));

    choice.answered("b", true, "b#1", 2);

    assertEquals(new Decision.Join("b"), choice.decide(alone("b", true), 2));
  }

  @Test
  void a_node_joins_only_after_the_controller_has_accepted_it() {
    choice.decide(alone("b", false), 0);
    choice.answered("b", true, "b#1", 1);

    assertEquals(WAIT, choice.decide(alone("b", false), 1));
    assertEquals(new Decision.Join("b"), choice.decide(alone("b", true), 2));
  }

  @Test
  void a_node_joins_a_member_itself_when_the_leader_cannot_get_into_the_cluster() {
    choice.decide(alone("b", true), 0);
    long late = 2 * ClusterJoinCore.SILENCE_NANOS;
    choice.answered("b", false, null, late);
    assertEquals(WAIT, choice.decide(alone("b", true), late));
    assertEquals(List.of("b", "c"), choice.toAsk(alone("b", true)));
    choice.answered("c", false, null, late);
    assertEquals(WAIT, choice.decide(alone("b", true), late));

    choice.answered("c", true, "c#1", late);

    assertEquals(new Decision.Join("c"), choice.decide(alone("b", true), late));
  }

  @Test
  void a_node_joins_no_member_while_the_leader_may_form_or_have_another_cluster() {
    choice.decide(alone("b", true), 0);
    long early = ClusterJoinCore.SILENCE_NANOS;
    choice.answered("b", false, null, early);
    choice.answered("c", true, "c#1", early);
    assertEquals(WAIT, choice.decide(alone("b", true), early));

    long late = 10 * early;
    choice.answered("c", true, "c#1", late);

    assertEquals(WAIT, choice.decide(alone("b", true), late));
  }

  @Test
  void a_node_in_a_different_cluster_than_the_leader_restarts_after_a_delay() {
    choice.decide(in("b", "a#1"), 0);
    choice.answered("b", true, "b#1", 1);
    assertEquals(WAIT, choice.decide(in("b", "a#1"), 1));

    choice.answered("b", true, "b#1", 1 + ClusterJoinCore.STRAY_NANOS);

    assertEquals(
        new Decision.RestartNode(), choice.decide(in("b", "a#1"), 1 + ClusterJoinCore.STRAY_NANOS));
  }

  @Test
  void a_temporary_cluster_mismatch_causes_no_restart() {
    choice.decide(in("b", "a#1"), 0);
    choice.answered("b", true, "b#1", 1);
    choice.decide(in("b", "a#1"), 1);
    choice.answered("b", true, "b#1", 2);
    choice.decide(in("b", "b#1"), 2);

    choice.answered("b", true, "b#1", 2 + ClusterJoinCore.STRAY_NANOS);

    assertEquals(WAIT, choice.decide(in("b", "a#1"), 2 + ClusterJoinCore.STRAY_NANOS));
  }
}
