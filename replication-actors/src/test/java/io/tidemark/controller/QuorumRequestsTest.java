package io.tidemark.controller;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;

import io.tidemark.common.ErrorCode;
import io.tidemark.controller.QuorumRequests.ChangeVoters;
import io.tidemark.controller.QuorumRequests.Describe;
import io.tidemark.controller.QuorumRequests.Refuse;
import io.tidemark.controller.QuorumRequests.Route;
import io.tidemark.controller.QuorumRequests.ToController;
import io.tidemark.controller.QuorumRequests.View;
import io.tidemark.log.Voter;
import io.tidemark.metadata.Broker;
import io.tidemark.metadata.MetadataImage;
import io.tidemark.protocol.ControllerRequest;
import io.tidemark.protocol.ControllerRequest.AddVoter;
import io.tidemark.protocol.ControllerRequest.DescribeQuorum;
import io.tidemark.protocol.ControllerRequest.RemoveVoter;
import io.tidemark.protocol.ControllerRequest.UnregisterBroker;
import io.tidemark.protocol.ControllerResponse;
import io.tidemark.quorum.QuorumEffect.AnswerVoterChange;
import io.tidemark.quorum.VoterChange;
import java.util.List;
import org.junit.jupiter.api.Test;

class QuorumRequestsTest {
  private final MetadataImage image = ControllerFixture.withBrokers(1, 2).image;

  private Voter voter(int id) {
    Broker broker = image.brokers().get(id);
    return new Voter(id, broker.directoryId(), broker.address());
  }

  private Route route(ControllerRequest request, boolean leads, boolean active) {
    return QuorumRequests.route(request, new View(leads, active, image, List.of(voter(1))));
  }

  private static ErrorCode errorOf(Route route) {
    return assertInstanceOf(Refuse.class, route).response().error();
  }

  @Test
  void a_registered_broker_is_added_with_its_directory_and_address() {
    assertEquals(
        new ChangeVoters(new VoterChange.Add(voter(2))), route(new AddVoter(2), true, true));
  }

  @Test
  void an_unknown_broker_cannot_become_a_voter() {
    assertEquals(ErrorCode.BROKER_ID_NOT_REGISTERED, errorOf(route(new AddVoter(3), true, true)));
  }

  @Test
  void the_removal_of_a_voter_goes_to_the_quorum() {
    assertEquals(
        new ChangeVoters(new VoterChange.Remove(1)), route(new RemoveVoter(1), true, true));
  }

  @Test
  void only_a_broker_that_does_not_vote_can_be_unregistered() {
    assertEquals(ErrorCode.INVALID_REQUEST, errorOf(route(new UnregisterBroker(1), true, true)));
    assertEquals(new ToController(), route(new UnregisterBroker(2), true, true));
  }

  @Test
  void a_leader_changes_no_voters_before_it_is_active() {
    assertEquals(new ToController(), route(new AddVoter(2), true, false));
    assertEquals(new ToController(), route(new RemoveVoter(1), true, false));
  }

  @Test
  void only_the_leader_describes_the_quorum() {
    assertEquals(new Describe(), route(new DescribeQuorum(), true, false));
    assertEquals(new ToController(), route(new DescribeQuorum(), false, false));
    assertEquals(ErrorCode.NOT_CONTROLLER, errorOf(route(new DescribeQuorum(), false, true)));
  }

  @Test
  void the_result_of_a_voter_change_becomes_the_response() {
    assertEquals(
        new ControllerResponse.Done(ErrorCode.NONE),
        QuorumRequests.responseOf(new AnswerVoterChange(1, ErrorCode.NONE, "")));
    assertEquals(
        new ControllerResponse.Failed(ErrorCode.REQUEST_TIMED_OUT, "late"),
        QuorumRequests.responseOf(new AnswerVoterChange(1, ErrorCode.REQUEST_TIMED_OUT, "late")));
  }
}
