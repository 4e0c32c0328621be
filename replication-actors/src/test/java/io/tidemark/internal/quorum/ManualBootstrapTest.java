package io.tidemark.internal.quorum;

import static io.tidemark.internal.quorum.LoneMember.VOTERS;
import static io.tidemark.internal.quorum.LoneMember.directory;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.internal.format.Voter;
import io.tidemark.internal.protocol.controller.QuorumMessage.HelloResponse;
import io.tidemark.internal.quorum.model.QuorumInput;
import io.tidemark.internal.quorum.model.QuorumMember.Bootstrap;
import io.tidemark.internal.replication.ReplicaEffect;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

/** The first start of a cluster whose nodes start one after the other. */
class ManualBootstrapTest {
  private final LoneMember member = LoneMember.withEmptyDisk("host1:1", Bootstrap.MANUAL);

  @Test
  void a_single_voter_bootstraps_the_quorum_only_when_create_quorum_is_requested() {
    member.advanceMs(1_000);
    assertEquals(List.of(), member.core.voters());

    member.handle(new QuorumInput.CreateRequested());
    pass();

    assertEquals(List.of(VOTERS.get(0)), member.core.voters());
    assertTrue(member.core.isLeader());
  }

  /** All voters may have lost their disks. Only an operator can tell that from a first start. */
  @Test
  void voters_with_empty_directories_do_not_bootstrap_a_quorum_automatically() {
    member.advanceMs(100);
    member.handle(new QuorumInput.HelloResponseReceived(helloResponse(2, List.of())));
    member.handle(new QuorumInput.HelloResponseReceived(helloResponse(3, List.of())));
    pass();

    assertEquals(List.of(), member.core.voters());
  }

  /** The voter has lost its disk, and an operator mistakes that for the cluster's first start. */
  @Test
  void a_voter_joins_an_existing_quorum_instead_of_forming_a_second_one() {
    List<Voter> existing = VOTERS.subList(1, 3);
    member.advanceMs(100);
    member.handle(new QuorumInput.CreateRequested());
    member.handle(new QuorumInput.HelloResponseReceived(helloResponse(2, existing)));
    pass();

    assertEquals(existing, member.core.voters());
  }

  @Test
  void a_voter_waiting_for_a_manual_bootstrap_logs_how_to_create_the_quorum() {
    List<String> reports = new ArrayList<>();
    for (int i = 0; i < 7; i++) {
      member.advanceMs(1_000);
      member.replicaEffects(ReplicaEffect.Report.class).forEach(it -> reports.add(it.message()));
    }

    assertEquals(
        List.of(
            "no controller for 5 s: no voter that answers belongs to a quorum. If this is the cluster's first"
                + " start, call Tidemark.createQuorum() once, on one node. Otherwise, start the remaining"
                + " voters. This node's address is host1:1"),
        reports);
  }

  private void pass() {
    for (int i = 0; i < 20; i++) {
      member.advanceMs(200);
    }
  }

  private static HelloResponse helloResponse(int id, List<Voter> voters) {
    return new HelloResponse(
        id,
        directory(id),
        "host" + id + ":1",
        voters.isEmpty(),
        voters,
        /* leaderId= */ -1,
        /* epoch= */ 0);
  }
}
