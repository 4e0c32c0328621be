package io.tidemark.internal.quorum;

import static io.tidemark.internal.quorum.LoneMember.directory;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.tidemark.internal.protocol.controller.QuorumMessage.BeginQuorumEpoch;
import io.tidemark.internal.protocol.controller.QuorumMessage.HelloResponse;
import io.tidemark.internal.quorum.model.QuorumInput;
import io.tidemark.internal.replication.ReplicaEffect;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import org.junit.jupiter.api.Test;

class ElectionStallReporterTest {

  @Test
  void a_first_start_reports_after_5_s_and_then_each_minute_which_voters_are_missing() {
    LoneMember member = LoneMember.withEmptyDisk();
    member.advanceMs(100);
    member.handle(new QuorumInput.HelloResponseReceived(blank(3, "host3:1")));

    List<String> reports = reportsOf(member, 70);

    String report =
        "no controller for %s s: the first start needs all voters, but these did not answer:"
            + " host2:1. This node's address is host1:1";
    assertEquals(List.of(report.formatted(5), report.formatted(65)), reports);
  }

  @Test
  void a_node_whose_address_is_not_in_the_voters_setting_reports_its_address_and_the_setting() {
    LoneMember member = LoneMember.withEmptyDisk("127.0.0.1:1");

    List<String> reports = reportsOf(member, 10);

    assertEquals(
        List.of(
            "no controller for 5 s: the first start needs all voters, but these did not answer:"
                + " host1:1, host2:1, host3:1. This node's address is 127.0.0.1:1, which is not in"
                + " its list of voters: host1:1, host2:1, host3:1. List each voter with the address that it"
                + " uses for itself; localhost is not the same as 127.0.0.1"),
        reports);
  }

  @Test
  void two_voters_with_the_same_broker_id_are_reported() {
    LoneMember member = LoneMember.withEmptyDisk();
    member.advanceMs(100);
    member.handle(new QuorumInput.HelloResponseReceived(blank(3, "host2:1")));
    member.handle(new QuorumInput.HelloResponseReceived(blank(3, "host3:1")));

    List<String> reports = reportsOf(member, 10);

    assertEquals(
        List.of(
            "no controller for 5 s: all voters answered, but two of them have the same broker id."
                + " This node's address is host1:1"),
        reports);
  }

  @Test
  void a_quorum_that_lost_its_majority_reports_whose_votes_are_missing_until_a_leader_is_known() {
    LoneMember member = LoneMember.restartedWith();

    List<String> reports = reportsOf(member, 70);

    String report =
        "no controller for %s s: 2 of 3 votes are needed, but these voters did not answer:"
            + " broker 2 at host2:1, broker 3 at host3:1. This node's address is host1:1";
    assertEquals(List.of(report.formatted(5), report.formatted(65)), reports);
    member
        .handle(new QuorumInput.BeginEpochReceived(new BeginQuorumEpoch(5, 3, directory(1))))
        .advanceMs(10);
    assertEquals(3, member.core.leaderId());
    assertEquals(List.of(), reportsOf(member, 5));
  }

  @Test
  void an_observer_without_a_controller_reports_which_voters_it_is_asking() {
    LoneMember member = LoneMember.restarted(new UUID(9, 9));

    List<String> reports = reportsOf(member, 10);

    assertEquals(
        List.of(
            "no controller for 5 s: no voter knows a leader; most of the voters must run: broker 2"
                + " at host2:1, broker 3 at host3:1. This node's address is host1:1"),
        reports);
  }

  private static HelloResponse blank(int id, String address) {
    return new HelloResponse(
        id,
        directory(id),
        address,
        /* blank= */ true,
        /* voters= */ List.of(),
        /* leaderId= */ -1,
        /* epoch= */ 0);
  }

  private static List<String> reportsOf(LoneMember member, int seconds) {
    List<String> reports = new ArrayList<>();
    for (int second = 0; second < seconds; second++) {
      member.advanceMs(1_000);
      member.replicaEffects(ReplicaEffect.Report.class).forEach(it -> reports.add(it.message()));
    }
    return reports;
  }
}
