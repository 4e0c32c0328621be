package io.tidemark.internal.quorum;

import static io.tidemark.internal.quorum.LoneMember.directory;
import static io.tidemark.internal.quorum.QuorumFixtures.EPOCH;
import static io.tidemark.internal.quorum.QuorumFixtures.LEADER;
import static io.tidemark.internal.quorum.QuorumFixtures.acknowledgedBy;
import static io.tidemark.internal.quorum.QuorumFixtures.activeLeader;
import static io.tidemark.internal.quorum.QuorumFixtures.announcementBy;
import static io.tidemark.internal.quorum.QuorumFixtures.appendOneRecord;
import static io.tidemark.internal.quorum.QuorumFixtures.emptyResponse;
import static io.tidemark.internal.quorum.QuorumFixtures.follower;
import static io.tidemark.internal.quorum.QuorumFixtures.followerWithFailedLog;
import static io.tidemark.internal.quorum.QuorumFixtures.lastRequest;
import static io.tidemark.internal.quorum.QuorumFixtures.recoverLog;
import static io.tidemark.internal.quorum.QuorumFixtures.respond;
import static io.tidemark.internal.quorum.QuorumFixtures.warningsOf;
import static java.util.concurrent.TimeUnit.SECONDS;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.internal.protocol.controller.QuorumMessage.ResignationCause;
import io.tidemark.internal.protocol.replica.FetchResponse;
import io.tidemark.internal.quorum.model.QuorumEffect.LeaderChanged;
import io.tidemark.internal.quorum.model.QuorumEffect.RecoverLog;
import io.tidemark.internal.quorum.model.QuorumEffect.SendEndEpoch;
import io.tidemark.internal.quorum.model.QuorumInput.DiskHangs;
import io.tidemark.internal.quorum.model.QuorumInput.LogFailed;
import io.tidemark.internal.quorum.model.QuorumInput.ResponseReceived;
import io.tidemark.internal.quorum.model.QuorumInput.TimePassed;
import io.tidemark.internal.quorum.model.QuorumInput.VoterSuspected;
import io.tidemark.internal.quorum.model.QuorumMember;
import io.tidemark.internal.quorum.model.QuorumMember.Bootstrap;
import io.tidemark.internal.quorum.model.QuorumSettings;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Tests how a quorum member keeps the cluster working while its disk is slow, hangs or fails. */
class QuorumDiskProblemsTest {
  /** Returns a leader that is still writing a record which both followers have flushed. */
  private static LoneMember leaderBehindItsFollowers() {
    LoneMember leader = activeLeader();
    leader.flushesAtOnce = false;
    return leader
        .handle(appendOneRecord())
        .handle(acknowledgedBy(2, /* offset= */ 2))
        .handle(acknowledgedBy(3, /* offset= */ 2));
  }

  /** Advances the time in short ticks, because a long jump would look like a process pause. */
  private static LoneMember runForMs(LoneMember member, int durationMs) {
    for (int elapsedMs = 0; elapsedMs < durationMs; elapsedMs += 10) {
      member.advanceMs(10);
    }
    return member;
  }

  @Test
  void a_leader_whose_disk_hangs_resigns_with_a_warning_if_the_other_voters_are_a_live_majority() {
    LoneMember leader = activeLeader().handle(new DiskHangs(1));

    assertFalse(leader.core.isLeader());
    assertThat(leader.effects(SendEndEpoch.class))
        .extracting(it -> it.message().cause())
        .containsOnly(ResignationCause.SLOW_DISK);
    assertThat(warningsOf(leader)).singleElement().asString().contains("disk hangs");
  }

  @Test
  void a_leader_whose_disk_hangs_keeps_leading_if_no_successor_could_be_elected() {
    LoneMember leader = activeLeader().handle(new VoterSuspected(3));

    assertTrue(leader.handle(new DiskHangs(1)).core.isLeader());
  }

  @Test
  void a_leader_whose_disk_hangs_does_not_resign_for_voters_that_may_have_died_during_its_pause() {
    LoneMember leader = activeLeader().pauseMs(2_000);

    assertTrue(leader.handle(new DiskHangs(1)).core.isLeader());
  }

  @Test
  void a_leader_with_a_slow_write_does_not_resign_for_voters_that_may_have_died_during_its_pause() {
    LoneMember leader = leaderBehindItsFollowers().pauseMs(2_000);

    assertTrue(runForMs(leader, 600).core.isLeader());
  }

  @Test
  void the_hanging_disk_of_a_follower_does_not_change_the_leader() {
    assertTrue(activeLeader().handle(new DiskHangs(2)).core.isLeader());
    assertEquals(LEADER, follower().handle(new DiskHangs(1)).core.leaderId());
  }

  @Test
  void a_leader_resigns_when_its_write_takes_half_a_fetch_timeout_longer_than_on_the_followers() {
    LoneMember leader = leaderBehindItsFollowers();

    assertTrue(runForMs(leader, 400).core.isLeader());
    assertFalse(runForMs(leader, 200).core.isLeader());
  }

  @Test
  void a_finished_write_leaves_no_expired_deadline_behind() {
    LoneMember leader = leaderBehindItsFollowers().flush().advanceMs(1_000);

    long now = SECONDS.toNanos(1);
    assertThat(leader.core.nextDeadline(now)).isGreaterThan(now);
  }

  @Test
  void a_failed_log_is_recovered_after_500_ms_if_no_leader_is_known() {
    LoneMember member = LoneMember.restartedWith().advanceMs(100).handle(new LogFailed());

    assertThat(member.advanceMs(499).effects(RecoverLog.class)).isEmpty();
    assertThat(member.advanceMs(1).effects(RecoverLog.class)).hasSize(1);
    assertThat(member.advanceMs(5_000).effects(RecoverLog.class)).isEmpty();
  }

  @Test
  void a_failed_log_is_recovered_only_after_2_seconds_while_the_leader_responds() {
    LoneMember member = followerWithFailedLog();
    for (int round = 0; round < 3; round++) {
      long requestId = lastRequest(member).requestId();
      assertThat(member.advanceMs(500).effects(RecoverLog.class)).isEmpty();
      member.handle(new ResponseReceived(requestId, emptyResponse(LEADER, EPOCH)));
    }

    assertThat(member.advanceMs(500).effects(RecoverLog.class)).hasSize(1);
  }

  @Test
  void a_member_with_a_failed_log_redirects_each_request_only_once() {
    LoneMember member = followerWithFailedLog().handle(acknowledgedBy(4, /* offset= */ 1));

    assertThat(member.responses(FetchResponse.class)).hasSize(1);
    assertThat(member.advanceMs(1).responses(FetchResponse.class)).isEmpty();
  }

  @Test
  void a_leader_found_while_the_log_has_failed_is_published_and_outlasts_the_recovery() {
    LoneMember member = followerWithFailedLog();
    assertThat(member.effects(LeaderChanged.class)).isEmpty();

    respond(member, emptyResponse(2, EPOCH + 1));

    assertEquals(new LeaderChanged(2, EPOCH + 1), member.onlyEffect(LeaderChanged.class));
    assertThat(recoverLog(member).effects(LeaderChanged.class)).isEmpty();
  }

  @Test
  void a_recovered_member_publishes_a_new_leader_before_the_fallback_fetcher_has_found_it() {
    LoneMember member = recoverLog(followerWithFailedLog());

    member.handle(announcementBy(2, EPOCH + 1));

    assertEquals(new LeaderChanged(2, EPOCH + 1), member.onlyEffect(LeaderChanged.class));
  }

  @Test
  void a_log_that_fails_during_its_first_recovery_is_recovered_again() {
    var member =
        new QuorumMember(1, directory(1), "host1:1", List.of("host1:1"), Bootstrap.TOGETHER);
    var core = new QuorumCore(member, QuorumSettings.DEFAULT);

    core.on(new LogFailed(), /* nowNanos= */ 0, /* entropy= */ 0);

    assertNull(core.log());
    assertThat(core.on(new TimePassed(), core.nextDeadline(0), /* entropy= */ 0))
        .containsExactly(new RecoverLog());
  }
}
