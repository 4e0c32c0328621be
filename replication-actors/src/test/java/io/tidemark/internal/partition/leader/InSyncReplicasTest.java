package io.tidemark.internal.partition.leader;

import static io.tidemark.internal.partition.leader.LeaderFixture.B;
import static io.tidemark.internal.partition.leader.LeaderFixture.BROKER_EPOCH;
import static io.tidemark.internal.partition.leader.LeaderFixture.C;
import static io.tidemark.internal.partition.leader.LeaderFixture.LEADER;
import static io.tidemark.internal.time.Deadlines.NEVER;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.common.ErrorCode;
import io.tidemark.internal.log.LogEvent;
import io.tidemark.internal.partition.ScenarioTopics;
import io.tidemark.internal.partition.model.PartitionView;
import io.tidemark.internal.protocol.controller.ControllerRequest;
import io.tidemark.internal.replication.ReplicaEffect;
import io.tidemark.internal.replication.ReplicaSettings;
import io.tidemark.internal.replication.leader.CommitRule;
import io.tidemark.internal.replication.leader.FollowerProgress;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

/** Which followers a leader's commits wait for, and how the leader proposes a new ISR. */
class InSyncReplicasTest {
  private static final ReplicaSettings SETTINGS = ReplicaSettings.DEFAULT;

  private final LeaderFixture fixture = new LeaderFixture(B, C);
  private final InSyncReplicas isr = fixture.isr;
  private final Map<Integer, FollowerProgress> followers = fixture.leader.followers();

  private long committedOffset() {
    return isr.committedOffset(fixture.endOffset(), followers, fixture.now());
  }

  private long joinTimeout() {
    return isr.nextJoinTimeoutNanos(followers, fixture.endOffset(), fixture.now());
  }

  /** Leaves the leader as the only confirmed member, with a pending proposal to add B. */
  private void proposeAdditionOfB() {
    fixture.setIsr(LEADER);
    fixture.fetch(B, 0);
    isr.maybeExpand(B, fixture.leader, fixture.step());
  }

  private ReplicaEffect.ProposeIsr proposeRemovalOfC() {
    isr.proposeRemoval(List.of(C), "it lags", fixture.leader, fixture.step());
    return fixture.drain(ReplicaEffect.ProposeIsr.class).get(0);
  }

  @Test
  void nothing_is_committed_while_the_isr_is_below_its_minimum_size() {
    fixture.setMinIsr(2);
    fixture.setIsr(LEADER);
    fixture.append(1);

    assertEquals(CommitRule.NONE, committedOffset());
  }

  @Test
  void
      the_committed_offset_and_the_replicated_log_start_are_unknown_until_all_members_have_fetched() {
    fixture.append(1);
    fixture.fetch(B, 1);

    assertEquals(CommitRule.NONE, committedOffset());
    assertEquals(-1, isr.minLogStartOffset(followers));
  }

  @Test
  void the_replicated_log_start_is_unknown_while_the_elr_has_a_member() {
    fixture.setIsrAndElr(List.of(LEADER), List.of(B));

    assertEquals(-1, isr.minLogStartOffset(followers));
  }

  @Test
  void commits_wait_for_a_joining_follower_until_it_has_not_fetched_for_a_request_timeout() {
    fixture.setIsr(LEADER);
    fixture.fetch(B, 0);
    fixture.append(1);

    fixture.advanceMs(SETTINGS.requestTimeoutMs());
    assertEquals(0, committedOffset());
    assertEquals(fixture.now() + 1, joinTimeout());
    fixture.advanceMs(1);

    assertEquals(1, committedOffset());
  }

  @Test
  void a_joining_follower_that_has_the_whole_log_needs_no_timeout() {
    fixture.setIsr(LEADER);
    fixture.fetch(B, 0);

    assertEquals(NEVER, joinTimeout());
  }

  @Test
  void an_idle_follower_counts_as_active_for_the_longest_fetch_wait_plus_a_request_timeout() {
    fixture.fetch(B, 0);

    fixture.advanceMs(SETTINGS.idleWaitMaxMs() + SETTINGS.requestTimeoutMs());
    assertTrue(isr.isKeepingUp(followers.get(B), fixture.endOffset(), fixture.now()));
    fixture.advanceMs(1);

    assertFalse(isr.isKeepingUp(followers.get(B), fixture.endOffset(), fixture.now()));
  }

  @Test
  void
      a_proposal_names_the_broker_epoch_of_the_last_fetch_even_if_the_follower_has_restarted_since() {
    fixture.fetch(B, 0);
    fixture.setPeer(
        B, new PartitionView.Peer(BROKER_EPOCH + 1, /* eligible= */ true, /* rack= */ ""));

    assertThat(proposeRemovalOfC().request().isr())
        .contains(new ControllerRequest.IsrMember(B, BROKER_EPOCH));
  }

  @Test
  void a_proposal_names_the_broker_epoch_from_the_metadata_for_a_member_that_has_not_fetched() {
    assertThat(proposeRemovalOfC().request().isr())
        .contains(new ControllerRequest.IsrMember(B, BROKER_EPOCH));
  }

  @Test
  void a_proposal_is_retried_after_the_backoff_if_the_error_is_temporary() {
    isr.handleProposalResponse(
        proposeRemovalOfC().requestId(),
        ErrorCode.NOT_CONTROLLER,
        /* state= */ null,
        fixture.now());

    assertEquals(fixture.inMs(SETTINGS.retryBackoffMs()), isr.nextDeadline());
  }

  @Test
  void a_proposal_with_an_outdated_partition_epoch_stays_pending_without_retries() {
    isr.handleProposalResponse(
        proposeRemovalOfC().requestId(),
        ErrorCode.INVALID_UPDATE_VERSION,
        /* state= */ null,
        fixture.now());

    assertEquals(NEVER, isr.nextDeadline());
    assertTrue(isr.hasPendingProposal());
  }

  @Test
  void a_follower_counts_as_electable_and_complete_as_soon_as_it_is_proposed_for_the_isr() {
    proposeAdditionOfB();

    assertThat(isr.electableReplicas()).containsExactly(B);
    assertTrue(fixture.fetchPolicy.hasAllCommittedRecords(B));
    assertFalse(fixture.fetchPolicy.hasAllCommittedRecords(C));
  }

  @Test
  void a_member_of_the_elr_counts_as_electable_and_complete() {
    fixture.setIsrAndElr(List.of(LEADER), List.of(B));

    assertThat(isr.electableReplicas()).containsExactly(B);
    assertTrue(fixture.fetchPolicy.hasAllCommittedRecords(B));
  }

  @Test
  void the_replicated_log_start_waits_for_a_follower_that_is_proposed_for_the_isr() {
    proposeAdditionOfB();
    fixture.append(1);
    fixture.write(new LogEvent.LogStartAdvanced(1));

    assertEquals(0, isr.minLogStartOffset(followers));
  }

  @Test
  void a_proposed_follower_gets_pushes_only_when_the_controller_has_confirmed_it() {
    fixture.setTopic(ScenarioTopics.INTERNAL);
    proposeAdditionOfB();
    assertFalse(fixture.fetchPolicy.pushesTo(B));

    fixture.setIsr(LEADER, B);

    assertTrue(fixture.fetchPolicy.pushesTo(B));
  }
}
