package io.tidemark.failover.internal.lease;

import static io.tidemark.failover.internal.lease.LeaseFixtures.expired;
import static io.tidemark.failover.internal.lease.LeaseFixtures.joiningMember;
import static io.tidemark.failover.internal.lease.LeaseFixtures.member;
import static io.tidemark.failover.internal.lease.LeaseFixtures.memberWithUid;
import static io.tidemark.failover.internal.lease.LeaseFixtures.older;
import static io.tidemark.failover.internal.lease.LeaseFixtures.registeredBroker;
import static io.tidemark.failover.internal.lease.LeaseFixtures.reportedDead;
import static io.tidemark.failover.internal.lease.LeaseFixtures.startingBroker;
import static io.tidemark.failover.internal.lease.LeaseFixtures.unreachableMember;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.common.ErrorCode;
import io.tidemark.failover.internal.lease.ClusterMembershipView.Observation;
import io.tidemark.failover.internal.lease.FailoverEffect.Down;
import io.tidemark.failover.internal.lease.FailoverEffect.ProbeRemoting;
import io.tidemark.failover.internal.lease.FailoverEffect.RenewLease;
import io.tidemark.failover.internal.lease.FailoverEffect.Report;
import io.tidemark.failover.internal.lease.FailoverEffect.Revoke;
import io.tidemark.failover.internal.lease.FailoverEffect.ShutDownNode;
import io.tidemark.internal.metadata.RegisteredBroker;
import io.tidemark.internal.protocol.controller.ControllerResponse.SessionConfirmed;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.UUID;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class FailoverCoreTest {
  private static final long MS = 1_000_000;
  private static final long SESSION = 2_000 * MS;
  private static final OtherMember OTHER = member(2);

  private static final OtherMember UNREACHABLE = unreachableMember(3);

  private static final long STABLE_AFTER = 20_000 * MS;

  /** Node 3 is no voter. */
  private final FailoverCore core =
      new FailoverCore(
          new FailoverCore.Setup(1, 1, "h:1", SESSION, STABLE_AFTER),
          new SessionLease(),
          new EndedSessions(SESSION),
          new KeepMajorityFallback(1, "h:1", () -> List.of("h:1", "h:2"), 10_000 * MS),
          0);

  private final Set<Observation> observed = new HashSet<>();
  private final Map<Integer, RegisteredBroker> brokers = new TreeMap<>();
  private final List<FailoverEffect> effects = new ArrayList<>();
  private long offset;
  private boolean areRemotingPortsBlocked = true;

  private ClusterMembershipView cluster(OtherMember... others) {
    return new ClusterMembershipView(true, List.of(others), observed, Map.of());
  }

  private List<String> revocations() {
    return effects.stream()
        .flatMap(it -> it instanceof Revoke revoke ? Stream.of(revoke.request()) : Stream.empty())
        .map(it -> it.heirId() + " takes over from " + it.brokerId())
        .distinct()
        .toList();
  }

  private void advanceThrough(long from, long to, OtherMember... others) {
    for (long now = from; now <= to; now += 100 * MS) {
      advanceTo(now, others);
    }
  }

  private static UUID incarnation(long uid) {
    return new UUID(9, uid);
  }

  /** Returns an unfenced broker whose UID equals its ID. */
  private static RegisteredBroker broker(int id) {
    return brokerWithUid(id, id);
  }

  private static RegisteredBroker brokerWithUid(int id, long uid) {
    return registeredBroker(id, /* epoch= */ 1, incarnation(uid), new UUID(id, 0));
  }

  private void change(long now, RegisteredBroker... changed) {
    for (RegisteredBroker broker : changed) {
      brokers.put(broker.id(), broker);
    }
    effects.addAll(core.applyMetadata(offset++, brokers.values(), now));
  }

  /** Advances the time, and lets the quorum confirm every lease request. */
  private void advanceTo(long now, OtherMember... others) {
    for (FailoverEffect effect : core.handleTimePassed(cluster(others), now)) {
      if (effect instanceof RenewLease confirm) {
        core.handleRenewalResponse(
            confirm.requestId(), new SessionConfirmed(ErrorCode.NONE, 2_000), now);
      } else if (effect instanceof ProbeRemoting probe) {
        core.handleProbeResult(probe.member().uid(), areRemotingPortsBlocked);
      }
      effects.add(effect);
    }
  }

  private boolean isDowned(OtherMember member) {
    return effects.stream().anyMatch(it -> it instanceof Down down && down.member().equals(member));
  }

  private boolean hasShutDown() {
    return effects.contains(new ShutDownNode());
  }

  private long countReports(String text) {
    return effects.stream()
        .filter(it -> it instanceof Report r && r.message().contains(text))
        .count();
  }

  @Test
  void a_node_gets_its_lease_when_the_quorum_confirms_its_broker_session() {
    advanceTo(0, OTHER);
    assertThat(core.leaseExpiryNanos()).as("not registered yet").isLessThan(0);

    change(10 * MS, broker(1));
    advanceTo(20 * MS, OTHER);

    assertEquals(20 * MS + SESSION * 9 / 10, core.leaseExpiryNanos());
  }

  @Test
  void a_node_with_a_lease_and_healthy_members_rests_until_its_next_renewal() {
    change(0, broker(1), broker(2));
    advanceTo(0, OTHER);

    assertEquals(400 * MS, core.nextTickNanos(cluster(OTHER), 0));
  }

  @Test
  void a_node_does_not_rest_while_a_member_is_unreachable_unregistered_or_fenced() {
    change(0, broker(1), reportedDead(broker(2)), broker(3));
    advanceTo(0, member(3));

    for (OtherMember member : List.of(UNREACHABLE, member(4), OTHER)) {
      assertEquals(50 * MS, core.nextTickNanos(cluster(member), 0), member::toString);
    }
  }

  @Test
  void a_node_does_not_rest_if_its_lease_would_expire_meanwhile() {
    change(0, broker(1), broker(2));
    advanceTo(0, OTHER);
    core.handleTimePassed(cluster(OTHER), 1_600 * MS);

    assertEquals(1_650 * MS, core.nextTickNanos(cluster(OTHER), 1_600 * MS));
  }

  @Test
  void fenced_members_and_unregistered_incarnations_are_not_ready_for_shards() {
    change(0, broker(2), reportedDead(broker(3)).asRevoked(), broker(4));
    OtherMember fenced = member(3);
    OtherMember restarted = memberWithUid(4, /* uid= */ 44);

    assertEquals(Set.of("h:2"), core.readyMemberAddresses(cluster(OTHER, fenced, restarted)));
  }

  @Test
  void a_member_whose_session_has_expired_is_downed_when_its_lease_is_revoked() {
    change(0, broker(1), broker(2));
    advanceTo(0, OTHER);
    assertFalse(isDowned(OTHER));

    change(10 * MS, expired(broker(2)).asRevoked());
    advanceTo(20 * MS, OTHER);
    advanceTo(70 * MS, OTHER);

    assertTrue(isDowned(OTHER));
    assertEquals(1, countReports("removes h:2"));
  }

  @Test
  void a_member_that_is_reported_dead_is_downed_only_after_its_lease_has_expired() {
    change(0, broker(1), broker(2));
    change(10 * MS, reportedDead(broker(2)).asRevoked());
    advanceTo(1_900 * MS, OTHER);
    assertFalse(isDowned(OTHER));

    advanceTo(10 * MS + SESSION, OTHER);
    assertTrue(isDowned(OTHER));
  }

  @Test
  void after_a_restart_only_the_old_incarnation_is_downed_and_only_after_its_lease_has_expired() {
    change(0, broker(1), broker(2));
    OtherMember again = memberWithUid(2, /* uid= */ 3);
    change(10 * MS, brokerWithUid(2, /* uid= */ 3));
    advanceThrough(10 * MS, SESSION, OTHER, again);
    assertFalse(isDowned(OTHER));

    advanceTo(10 * MS + SESSION, OTHER, again);
    assertTrue(isDowned(OTHER));
    assertFalse(isDowned(again));
  }

  @Test
  void a_node_whose_lease_is_revoked_shuts_down_and_never_gets_a_lease_again() {
    change(0, broker(1));
    advanceTo(0);
    change(10 * MS, reportedDead(broker(1)).asRevoked());
    assertTrue(hasShutDown());

    change(20 * MS, broker(1));
    advanceTo(30 * MS);

    assertThat(core.leaseExpiryNanos()).isLessThan(0);
    assertEquals(1, countReports("terminates its actor system"));
  }

  @Test
  void a_node_shuts_down_when_another_process_registers_with_its_broker_id() {
    change(0, broker(1));
    change(10 * MS, brokerWithUid(1, /* uid= */ 5));

    assertTrue(hasShutDown());
  }

  @Test
  void
      a_node_that_is_fenced_and_unfenced_without_a_revocation_keeps_running_and_renews_its_lease() {
    RegisteredBroker self = broker(1);
    change(0, self);
    advanceTo(0);
    change(3_000 * MS, expired(self));
    change(3_100 * MS, self);
    advanceTo(3_100 * MS);

    assertFalse(hasShutDown());
    assertThat(core.leaseExpiryNanos()).isGreaterThan(3_100 * MS);
  }

  @Test
  void a_fenced_member_is_not_downed_before_its_lease_is_revoked() {
    change(0, broker(1), expired(broker(2)));
    advanceThrough(0, 100 * MS, OTHER);

    assertEquals(List.of("1 takes over from 2"), revocations());
    assertFalse(isDowned(OTHER));
  }

  @Test
  void a_member_that_is_reported_dead_keeps_its_lease_until_its_session_expires() {
    RegisteredBroker suspected = reportedDead(broker(2));
    change(0, broker(1), suspected);
    advanceThrough(0, 3 * SESSION, OTHER);
    assertEquals(List.of(), revocations());

    change(3 * SESSION, suspected.asExpiredWhileFenced());
    advanceTo(3 * SESSION, OTHER);
    assertEquals(List.of("1 takes over from 2"), revocations());

    change(3 * SESSION, suspected.asExpiredWhileFenced().asRevoked());
    advanceThrough(3 * SESSION, 3 * SESSION + 600 * MS, OTHER);
    assertTrue(isDowned(OTHER), "the expired lease is not waited out a second time");
  }

  /** Returns a broker that has not reported the end of its start. */
  private static RegisteredBroker starting(int id) {
    return startingBroker(id, /* epoch= */ 1, incarnation(id), new UUID(id, 0));
  }

  @Test
  void a_starting_member_that_akka_reaches_keeps_its_lease_for_a_minute_without_a_session() {
    change(0, broker(1), expired(starting(2)));
    advanceThrough(0, 60_000 * MS, OTHER);
    assertEquals(List.of(), revocations());

    advanceThrough(60_100 * MS, 60_200 * MS, OTHER);
    assertEquals(List.of("1 takes over from 2"), revocations());
  }

  @Test
  void when_all_nodes_start_together_the_oldest_keeps_its_lease_although_it_is_fenced_repeatedly() {
    for (long now = 0; now < 200_000 * MS; now += 20_000 * MS) {
      change(now, starting(1), expired(starting(2)));
      advanceThrough(now, now + 19_000 * MS, older(OTHER));
      change(now + 19_000 * MS, starting(2));
      advanceThrough(now + 19_100 * MS, now + 19_900 * MS, older(OTHER));
    }

    assertEquals(List.of(), revocations());
  }

  @Test
  void a_starting_member_loses_its_lease_when_akka_has_not_reached_it_for_two_session_timeouts() {
    change(0, broker(1), expired(starting(2)));
    advanceThrough(0, 2 * SESSION, unreachableMember(2));
    assertEquals(List.of(), revocations());

    advanceTo(2 * SESSION + 100 * MS, unreachableMember(2));
    assertEquals(List.of("1 takes over from 2"), revocations());
  }

  @Test
  void an_unreachable_starting_member_gets_no_further_time_while_it_blocks_another_removal() {
    change(0, broker(1), broker(2), broker(3), expired(starting(4)), broker(5));
    change(0, expired(broker(3)).asRevoked());
    advanceThrough(0, 3 * SESSION, OTHER, UNREACHABLE, member(4), member(5));
    assertTrue(isDowned(UNREACHABLE));
    assertEquals(List.of(), revocations());

    advanceTo(3 * SESSION + 100 * MS, OTHER, UNREACHABLE, unreachableMember(4), member(5));
    assertEquals(List.of("1 takes over from 4"), revocations());
  }

  @Test
  void a_starting_member_that_has_crashed_loses_its_lease_as_soon_as_its_session_expires() {
    change(0, broker(1), reportedDead(starting(2)).asExpiredWhileFenced());
    advanceThrough(0, 100 * MS, OTHER);

    assertEquals(List.of("1 takes over from 2"), revocations());
  }

  @Test
  void a_member_that_has_just_finished_starting_loses_its_lease_as_soon_as_its_session_expires() {
    RegisteredBroker later = startingBroker(2, /* epoch= */ 7, incarnation(2), new UUID(2, 0));
    change(0, broker(1), later);
    advanceThrough(0, SESSION, OTHER);

    change(SESSION, expired(later.asStarted()));
    advanceTo(SESSION, OTHER);

    assertEquals(List.of("1 takes over from 2"), revocations());
  }

  @Test
  void a_node_renews_its_lease_as_a_starting_node_until_the_metadata_shows_it_as_started() {
    change(0, starting(1));
    advanceTo(0);
    change(SESSION, broker(1));
    advanceTo(SESSION);

    assertThat(effects)
        .filteredOn(RenewLease.class::isInstance)
        .map(it -> ((RenewLease) it).isStarting())
        .containsExactly(true, false);
  }

  @Test
  void only_the_renewal_after_an_unanswered_one_reports_a_missed_response() {
    startThree();
    effects.clear();

    effects.addAll(core.handleTimePassed(cluster(OTHER), SESSION));
    advanceTo(2 * SESSION, OTHER);
    advanceTo(3 * SESSION, OTHER);

    assertThat(effects)
        .filteredOn(RenewLease.class::isInstance)
        .map(it -> ((RenewLease) it).missedResponse())
        .containsExactly(false, true, false);
  }

  @Test
  void a_node_revokes_the_lease_of_a_younger_member_when_their_link_stays_broken() {
    startThree();
    observed.add(new Observation(1, 3));
    advanceThrough(100 * MS, STABLE_AFTER, OTHER, UNREACHABLE);
    assertEquals(List.of(), revocations());

    advanceTo(STABLE_AFTER + 100 * MS, OTHER, UNREACHABLE);
    assertEquals(List.of("1 takes over from 3"), revocations());
    assertFalse(hasShutDown() || isDowned(UNREACHABLE), "both have a lease");
  }

  @Test
  void a_node_whose_link_to_an_older_member_is_broken_gives_up_its_own_lease() {
    startThree();
    observed.add(new Observation(1, 3));
    advanceThrough(100 * MS, 2 * STABLE_AFTER, OTHER, older(unreachableMember(3)));

    assertEquals(List.of("3 takes over from 1"), revocations());
  }

  @Test
  void a_node_with_two_broken_links_gives_up_its_own_lease() {
    startThree();
    observed.addAll(List.of(new Observation(1, 3), new Observation(2, 1)));
    advanceThrough(100 * MS, 2 * STABLE_AFTER, OTHER, UNREACHABLE);

    assertEquals(List.of("3 takes over from 1"), revocations());
  }

  @Test
  void a_member_that_no_other_member_reaches_through_akka_loses_its_lease_within_a_second() {
    startThree();
    advanceThrough(100 * MS, STABLE_AFTER, OTHER, member(3));
    observed.addAll(List.of(new Observation(1, 3), new Observation(2, 3)));

    advanceThrough(STABLE_AFTER, STABLE_AFTER + 900 * MS, OTHER, UNREACHABLE);
    assertEquals(List.of(), revocations());
    advanceTo(STABLE_AFTER + 1_000 * MS, OTHER, UNREACHABLE);

    assertEquals(List.of("1 takes over from 3"), revocations());
    assertFalse(isDowned(UNREACHABLE), "its lease is still valid");
  }

  @Test
  void an_unreachable_member_whose_port_accepts_connections_gets_the_time_of_a_broken_link() {
    startThree();
    advanceThrough(100 * MS, STABLE_AFTER, OTHER, member(3));
    areRemotingPortsBlocked = false;
    observed.addAll(List.of(new Observation(1, 3), new Observation(2, 3)));

    advanceThrough(STABLE_AFTER, 2 * STABLE_AFTER - 100 * MS, OTHER, UNREACHABLE);
    assertEquals(List.of(), revocations());
    assertThat(effects).containsOnlyOnce(new ProbeRemoting(UNREACHABLE));
    advanceTo(2 * STABLE_AFTER, OTHER, UNREACHABLE);

    assertEquals(List.of("1 takes over from 3"), revocations());
  }

  @Test
  void a_port_that_was_blocked_earlier_does_not_count_against_a_busy_member() {
    startThree();
    advanceThrough(100 * MS, STABLE_AFTER, OTHER, member(3));
    observed.add(new Observation(1, 3));
    advanceTo(STABLE_AFTER, OTHER, UNREACHABLE);
    observed.clear();
    advanceTo(STABLE_AFTER + 100 * MS, OTHER, member(3));

    areRemotingPortsBlocked = false;
    observed.addAll(List.of(new Observation(1, 3), new Observation(2, 3)));
    advanceThrough(STABLE_AFTER + 200 * MS, STABLE_AFTER + 10_000 * MS, OTHER, UNREACHABLE);

    assertEquals(List.of(), revocations());
  }

  @Test
  void an_outage_of_akkas_remoting_on_all_nodes_revokes_no_lease_even_if_one_reconnects_late() {
    startThree();
    observed.addAll(List.of(new Observation(1, 2), new Observation(1, 3)));
    advanceThrough(100 * MS, 3 * STABLE_AFTER, unreachableMember(2), UNREACHABLE);

    observed.remove(new Observation(1, 2));
    observed.add(new Observation(2, 3));
    advanceThrough(3 * STABLE_AFTER, 3 * STABLE_AFTER + 17_000 * MS, OTHER, UNREACHABLE);

    assertEquals(List.of(), revocations());
  }

  @Test
  void a_node_takes_no_action_on_a_broken_link_between_two_other_members() {
    startThree();
    observed.add(new Observation(2, 3));
    advanceThrough(100 * MS, 2 * STABLE_AFTER, OTHER, UNREACHABLE);

    assertEquals(List.of(), revocations());
    assertFalse(hasShutDown() || isDowned(UNREACHABLE));
  }

  @Test
  void time_without_a_quorum_does_not_count_towards_the_timeout_for_a_broken_link() {
    startThree();
    OtherMember voter = unreachableMember(2);
    observed.add(new Observation(1, 2));
    advanceWithoutQuorum(1, 40, voter);
    advanceThrough(41_000 * MS, 55_000 * MS, voter);

    assertEquals(List.of(), revocations());
    assertFalse(hasShutDown());
  }

  @Test
  void an_unreachable_member_that_never_registered_as_a_broker_is_downed_after_a_timeout() {
    change(0, broker(1));
    OtherMember stranger = unreachableMember(7);
    for (long now = 0; now < STABLE_AFTER; now += 100 * MS) {
      advanceTo(now, stranger);
    }
    assertFalse(isDowned(stranger));

    advanceThrough(STABLE_AFTER, STABLE_AFTER + 100 * MS, stranger);
    assertTrue(isDowned(stranger));
  }

  @Test
  void a_node_reports_when_entities_pause_without_a_quorum_and_when_they_resume() {
    change(0, broker(1));
    advanceTo(0);
    for (long now = 100 * MS; now < 3_000 * MS; now += 100 * MS) {
      effects.addAll(core.handleTimePassed(cluster(), now));
    }
    assertEquals(1, countReports("Entities wait on node 1"));

    advanceTo(3_000 * MS);
    advanceTo(3_100 * MS);
    advanceTo(3_500 * MS);
    advanceTo(3_600 * MS);
    assertEquals(2, countReports("Entities run on node 1"));
  }

  /** Advances the time over the given range of seconds, without responses from the quorum. */
  private void advanceWithoutQuorum(int from, int to, OtherMember... others) {
    for (int second = from; second <= to; second++) {
      effects.addAll(core.handleTimePassed(cluster(others), second * 1_000 * MS));
    }
  }

  private void startThree() {
    change(0, broker(1), broker(2), broker(3));
    advanceTo(0);
    advanceTo(MS);
  }

  @Test
  void
      without_a_quorum_the_majority_side_resumes_its_entities_and_later_downs_the_unreachable_member() {
    startThree();
    advanceWithoutQuorum(1, 10, OTHER, UNREACHABLE);
    assertThat(core.leaseExpiryNanos()).isLessThan(SESSION);
    advanceWithoutQuorum(11, 30, OTHER, UNREACHABLE);
    assertThat(core.leaseExpiryNanos()).isGreaterThan(30_000 * MS);
    assertEquals(1, countReports("as slow and as safe as Akka's own"));
    assertFalse(isDowned(UNREACHABLE));
    advanceWithoutQuorum(31, 32, OTHER, UNREACHABLE);
    assertTrue(isDowned(UNREACHABLE));
    assertFalse(isDowned(OTHER));
  }

  @Test
  void without_a_quorum_exactly_half_of_the_members_neither_run_entities_nor_down_the_other_half() {
    startThree();
    advanceWithoutQuorum(1, 60, UNREACHABLE);
    assertThat(core.leaseExpiryNanos()).isLessThan(SESSION);
    assertFalse(isDowned(UNREACHABLE));
  }

  @Test
  void without_a_quorum_a_process_pause_restarts_the_wait_for_the_keep_majority_fallback() {
    startThree();
    advanceWithoutQuorum(1, 20, OTHER, UNREACHABLE);
    advanceWithoutQuorum(60, 61, OTHER, UNREACHABLE);
    assertThat(core.leaseExpiryNanos()).isLessThan(SESSION);
  }

  @Test
  void
      a_minority_node_with_the_quorum_runs_no_entities_and_shuts_down_when_a_restarted_member_appears() {
    startThree();
    change(10 * MS, expired(broker(2)).asRevoked(), expired(broker(3)).asRevoked());
    advanceTo(20 * MS, OTHER, UNREACHABLE);
    assertThat(core.leaseExpiryNanos()).isLessThan(0);
    advanceTo(60_000 * MS, OTHER, UNREACHABLE);
    assertThat(core.leaseExpiryNanos()).isLessThan(0);
    assertFalse(isDowned(UNREACHABLE) || hasShutDown());
    advanceThrough(61_000 * MS, 72_000 * MS, memberWithUid(2, /* uid= */ 22), UNREACHABLE);
    assertTrue(hasShutDown());
  }

  @Test
  void
      a_node_that_was_in_the_minority_regains_its_lease_after_a_delay_if_the_majority_did_not_down_it() {
    startThree();
    advanceWithoutQuorum(1, 60, unreachableMember(2), UNREACHABLE);
    advanceThrough(61_000 * MS, 70_000 * MS, OTHER, UNREACHABLE);
    assertThat(core.leaseExpiryNanos()).isLessThan(0);

    advanceThrough(70_100 * MS, 72_000 * MS, OTHER, UNREACHABLE);
    assertThat(core.leaseExpiryNanos()).isGreaterThan(72_000 * MS);
  }

  @Test
  void a_joining_member_does_not_count_towards_the_keep_majority_fallback() {
    startThree();
    advanceWithoutQuorum(1, 60, UNREACHABLE, joiningMember(4));
    assertThat(core.leaseExpiryNanos()).isLessThan(SESSION);
  }

  @Test
  void a_node_that_another_member_cannot_reach_does_not_use_the_keep_majority_fallback() {
    startThree();
    observed.add(new Observation(2, 1));
    advanceWithoutQuorum(1, 60, OTHER, UNREACHABLE);
    assertThat(core.leaseExpiryNanos()).isLessThan(SESSION);
  }

  @Test
  void the_keep_majority_fallback_is_not_used_if_all_members_are_voters() {
    startThree();
    advanceWithoutQuorum(1, 60, OTHER);
    assertThat(core.leaseExpiryNanos()).isLessThan(SESSION);
  }

  @Test
  void
      after_a_quorum_outage_an_unreachable_member_gets_time_to_detect_its_isolation_before_it_is_downed() {
    startThree();
    advanceWithoutQuorum(1, 20, OTHER);
    change(20_000 * MS, expired(broker(3)).asRevoked());
    for (long second = 21; second <= 33; second++) {
      advanceTo(second * 1_000 * MS, OTHER, UNREACHABLE);
      if (isDowned(UNREACHABLE)) {
        assertThat(second).isGreaterThan(30);
      }
    }
    assertTrue(isDowned(UNREACHABLE));
  }

  @Test
  void a_newly_started_node_leaves_the_downing_of_an_unreachable_member_to_an_older_node() {
    startThree();
    change(10 * MS, expired(broker(3)).asRevoked());
    advanceThrough(20 * MS, 5_000 * MS, older(member(2)), UNREACHABLE);
    assertFalse(isDowned(UNREACHABLE));
  }

  @Test
  void a_node_keeps_its_lease_if_the_unreachable_majority_still_has_sessions_with_the_quorum() {
    startThree();
    advanceTo(20 * MS, unreachableMember(2), UNREACHABLE);
    assertThat(core.leaseExpiryNanos()).isGreaterThan(0);
  }
}
