package io.tidemark.internal.quorum;

import static io.tidemark.internal.quorum.LoneMember.knewLeader;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.tidemark.common.ErrorCode;
import io.tidemark.internal.protocol.replica.FetchRequest;
import io.tidemark.internal.protocol.replica.FetchResponse;
import io.tidemark.internal.protocol.replica.FetchResponse.CurrentLeader;
import io.tidemark.internal.protocol.replica.FetchSnapshotRequest;
import io.tidemark.internal.protocol.replica.FetchSnapshotResponse;
import io.tidemark.internal.quorum.model.QuorumInput;
import io.tidemark.internal.replication.ReplicaEffect.Send;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** A member whose log has failed, with leader 3. Its first time-out is 650 ms. */
class FallbackMetadataFetcherTest {
  private static final int LEADER = 3;
  private static final int EPOCH = 5;

  private record SentFetch(int at, Send send) {}

  private final LoneMember member = LoneMember.restartedWith(knewLeader(EPOCH, LEADER));
  private final Deque<SentFetch> outstanding = new ArrayDeque<>();
  private int now;

  @BeforeEach
  void failTheLog() {
    respond(member.sentRequests(FetchRequest.class).get(0));
    member.core.recordAppliedOffset(1);
    member.handle(new QuorumInput.LogFailed());
    collect();
  }

  private void respond(Send send) {
    FetchResponse response =
        send.to() == LEADER
            ? FetchResponse.of(/* highWatermark= */ 0, /* logStartOffset= */ 0, LEADER, EPOCH)
            : FetchResponse.failed(ErrorCode.NOT_LEADER_OR_FOLLOWER, LEADER, EPOCH);
    member.handle(new QuorumInput.ResponseReceived(send.requestId(), response));
  }

  private int collect() {
    member.sentRequests(FetchRequest.class).forEach(it -> outstanding.add(new SentFetch(now, it)));
    return member.sentRequests(FetchRequest.class).size();
  }

  /** Returns how many answers counted: only those are followed by a fetch at once. */
  private int respondAfter(int delayMs, int forMs) {
    int counted = 0;
    for (int end = now + forMs; now < end; ) {
      now += 10;
      member.advanceMs(10);
      collect();
      while (!outstanding.isEmpty() && outstanding.peek().at() + delayMs <= now) {
        respond(outstanding.poll().send());
        counted += collect();
      }
    }
    return counted;
  }

  @Test
  void fetching_continues_from_a_leader_whose_responses_always_take_2_seconds() {
    assertThat(respondAfter(2_000, 30_000)).isGreaterThanOrEqualTo(10);
  }

  @Test
  void the_request_timeout_shrinks_again_when_the_leader_responds_quickly() {
    respondAfter(2_000, 30_000);
    respondAfter(10, 1_000);

    assertEquals(2, member.advanceMs(650).sentRequests(FetchRequest.class).get(0).to());
  }

  @Test
  void a_voter_whose_log_has_failed_refers_an_observer_to_the_leader() {
    respondAfter(10, 20);

    assertEquals(List.of(new CurrentLeader(LEADER, EPOCH)), toldToObserver(member));
  }

  @Test
  void a_voter_whose_vote_is_not_flushed_yet_refers_an_observer_to_the_new_leader() {
    LoneMember slow = LoneMember.restartedWith(knewLeader(EPOCH, LEADER));
    respondToFetch(
        slow, FetchResponse.of(/* highWatermark= */ 0, /* logStartOffset= */ 0, LEADER, EPOCH));
    slow.core.recordAppliedOffset(1);
    slow.flushesAtOnce = false;
    respondToFetch(slow, FetchResponse.failed(ErrorCode.FENCED_LEADER_EPOCH, 2, EPOCH + 1));
    respondToFetch(
        slow.advanceMs(500), FetchResponse.failed(ErrorCode.NOT_LEADER_OR_FOLLOWER, 2, EPOCH + 1));
    respondToFetch(
        slow.advanceMs(100),
        FetchResponse.of(
            /* highWatermark= */ 0, /* logStartOffset= */ 0, /* leaderId= */ 2, EPOCH + 1));

    assertEquals(List.of(new CurrentLeader(2, EPOCH + 1)), toldToObserver(slow));
  }

  private static void respondToFetch(LoneMember voter, FetchResponse response) {
    voter.handle(
        new QuorumInput.ResponseReceived(
            voter.sentRequests(FetchRequest.class).get(0).requestId(), response));
  }

  private static List<CurrentLeader> toldToObserver(LoneMember voter) {
    voter.handle(
        new QuorumInput.RequestReceived(
            9, LoneMember.fetchBy(4, /* epoch= */ 1, /* offset= */ 0, /* lastEpoch= */ -1)));
    return voter.responses(FetchResponse.class).stream().map(FetchResponse::currentLeader).toList();
  }

  @Test
  void a_late_fetch_response_is_accepted_even_after_other_voters_were_tried() {
    assertEquals(1, respondAfter(1_000, 1_000));
  }

  @Test
  void a_late_snapshot_chunk_is_accepted_even_after_newer_fetches_have_completed() {
    FetchResponse needed = FetchResponse.failed(ErrorCode.SNAPSHOT_NEEDED, LEADER, EPOCH);
    member.handle(new QuorumInput.ResponseReceived(outstanding.poll().send().requestId(), needed));
    long slow = member.sentRequests(FetchSnapshotRequest.class).get(0).requestId();
    respond(member.advanceMs(650).sentRequests(FetchRequest.class).get(0));
    long again = member.advanceMs(100).sentRequests(FetchRequest.class).get(0).requestId();
    member.handle(new QuorumInput.ResponseReceived(again, needed));

    ByteBuffer half = ByteBuffer.allocate(4);
    var part =
        new FetchSnapshotResponse(
            ErrorCode.NONE,
            needed.currentLeader(),
            /* snapshotEnd= */ 90,
            /* snapshotEpoch= */ 3,
            LoneMember.VOTERS,
            /* size= */ 8,
            /* position= */ 0,
            half);
    member.handle(new QuorumInput.ResponseReceived(slow, part));

    assertEquals(1, member.sentRequests(FetchSnapshotRequest.class).size());
  }
}
