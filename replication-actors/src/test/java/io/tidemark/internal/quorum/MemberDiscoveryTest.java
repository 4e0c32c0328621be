package io.tidemark.internal.quorum;

import static io.tidemark.internal.quorum.LoneMember.VOTERS;
import static io.tidemark.internal.quorum.LoneMember.directory;
import static io.tidemark.internal.quorum.QuorumFixtures.EPOCH;
import static io.tidemark.internal.quorum.QuorumFixtures.LEADER;
import static io.tidemark.internal.quorum.QuorumFixtures.NO_LEADER;
import static io.tidemark.internal.quorum.QuorumFixtures.TOKEN;
import static io.tidemark.internal.quorum.QuorumFixtures.announcementBy;
import static io.tidemark.internal.quorum.QuorumFixtures.committedVoters;
import static io.tidemark.internal.quorum.QuorumFixtures.warningsOf;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.tidemark.internal.format.Voter;
import io.tidemark.internal.log.LogEvent;
import io.tidemark.internal.protocol.controller.QuorumMessage.HelloRequest;
import io.tidemark.internal.protocol.controller.QuorumMessage.HelloResponse;
import io.tidemark.internal.quorum.model.QuorumEffect.SendHello;
import io.tidemark.internal.quorum.model.QuorumInput;
import io.tidemark.internal.quorum.model.QuorumInput.CreateRequested;
import io.tidemark.internal.quorum.model.QuorumInput.HelloRequestReceived;
import io.tidemark.internal.quorum.model.QuorumInput.HelloResponseReceived;
import io.tidemark.internal.quorum.model.QuorumMember;
import io.tidemark.internal.quorum.model.QuorumMember.Bootstrap;
import io.tidemark.internal.quorum.model.QuorumSettings;
import java.util.List;
import org.junit.jupiter.api.Test;

/**
 * Tests how quorum members find each other with Hello requests, and when they form a quorum alone.
 */
class MemberDiscoveryTest {
  private static List<String> helloReceivers(LoneMember member) {
    return member.effects(SendHello.class).stream().map(SendHello::address).toList();
  }

  private static QuorumInput helloResponse(int id, String address) {
    return new HelloResponseReceived(
        new HelloResponse(
            id, directory(id), address, /* blank= */ false, VOTERS, NO_LEADER, /* epoch= */ 0));
  }

  private static QuorumInput helloRequest(int id, String address, boolean invites) {
    return new HelloRequestReceived(
        TOKEN, new HelloRequest(id, directory(id), address, /* blank= */ false, invites));
  }

  private static LoneMember afterFailedElection(LogEvent... events) {
    return LoneMember.restartedWith(events).advanceMs(1_000).advanceMs(1_000);
  }

  @Test
  void a_new_leader_sends_its_address_to_the_other_voters() {
    assertThat(helloReceivers(LoneMember.leading())).containsExactly("host2:1", "host3:1");
  }

  @Test
  void
      after_a_failed_election_a_member_asks_both_the_configured_and_the_added_voters_for_the_leader() {
    List<Voter> voters = List.of(VOTERS.get(0), new Voter(4, directory(4), "host4:1"));

    assertThat(helloReceivers(afterFailedElection(committedVoters(voters))))
        .containsExactly("host2:1", "host3:1", "host4:1");
  }

  @Test
  void a_node_outside_the_configured_voters_is_asked_only_if_it_has_sent_an_invitation() {
    LoneMember member = LoneMember.withEmptyDisk();

    member.handle(helloRequest(4, "inviter:1", /* invites= */ true));
    member.handle(helloRequest(5, "observer:1", /* invites= */ false));

    assertThat(helloReceivers(member.advanceMs(0)))
        .containsExactly("host2:1", "host3:1", "inviter:1");
  }

  @Test
  void a_hello_response_updates_the_address_of_its_sender() {
    LoneMember member = afterFailedElection().handle(helloResponse(2, "moved:1"));

    assertEquals("moved:1", member.core.addressOf(2));
  }

  @Test
  void a_hello_response_is_ignored_once_every_request_has_had_its_response() {
    LoneMember member =
        afterFailedElection()
            .handle(helloResponse(2, "host2:1"))
            .handle(helloResponse(3, "host3:1"));

    member.handle(helloResponse(2, "outdated:1"));

    assertEquals("host2:1", member.core.addressOf(2));
  }

  @Test
  void manual_creation_gives_the_other_voters_two_hello_intervals_to_report_an_existing_quorum() {
    int intervalMs = QuorumSettings.DEFAULT.helloIntervalMs();
    LoneMember member =
        LoneMember.withEmptyDisk("host1:1", Bootstrap.MANUAL).handle(new CreateRequested());

    assertThat(member.advanceMs(intervalMs).core.voters()).isEmpty();
    assertThat(member.advanceMs(intervalMs).core.voters()).containsExactly(VOTERS.get(0));
  }

  @Test
  void the_delay_before_the_warning_of_a_missing_controller_restarts_when_a_leader_was_found() {
    LoneMember member = afterFailedElection().handle(announcementBy(LEADER, EPOCH));

    member.advanceMs(10_000).advanceMs(1_000);

    assertThat(warningsOf(member)).isEmpty();
    assertThat(warningsOf(member.advanceMs(5_000))).hasSize(1);
  }

  @Test
  void the_configured_voters_are_added_later_only_if_the_quorum_is_created_manually() {
    List<String> voters = List.of("host1:1", "host2:1");
    var manual = new QuorumMember(1, directory(1), "host1:1", voters, Bootstrap.MANUAL);
    var together = new QuorumMember(1, directory(1), "host1:1", voters, Bootstrap.TOGETHER);

    assertEquals(voters, manual.votersToAdd());
    assertThat(together.votersToAdd()).isEmpty();
  }
}
