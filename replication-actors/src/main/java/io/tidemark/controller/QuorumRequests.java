package io.tidemark.controller;

import io.tidemark.common.ErrorCode;
import io.tidemark.log.Voter;
import io.tidemark.metadata.Broker;
import io.tidemark.metadata.MetadataImage;
import io.tidemark.protocol.ControllerRequest;
import io.tidemark.protocol.ControllerResponse;
import io.tidemark.protocol.NodeState;
import io.tidemark.quorum.QuorumEffect.AnswerVoterChange;
import io.tidemark.quorum.VoterChange;
import java.util.List;

/**
 * Decides who handles a request to the controller. Those about voters go to the quorum (KIP-853).
 */
public final class QuorumRequests {
  /** What becomes of a request. */
  public sealed interface Route {}

  /** The request changes nothing, and gets this answer. */
  public record Refuse(ControllerResponse response) implements Route {}

  /** The quorum makes this change, and answers. */
  public record ChangeVoters(VoterChange change) implements Route {}

  /** The quorum learns that this broker's disk hangs. The answer is {@code Done}. */
  public record Resign(int brokerId) implements Route {}

  /** The answer is the quorum's description. */
  public record Describe() implements Route {}

  /** The active controller's work on backups answers. */
  public record ToBackups(ControllerRequest.RunBackupTask task) implements Route {}

  /** The controller decides. It refuses every request while it is not active. */
  public record ToController() implements Route {}

  /**
   * What this node knows when a request arrives.
   *
   * @param leads whether it leads the quorum
   * @param active whether it is also the active controller
   * @param committed the committed metadata
   */
  public record View(boolean leads, boolean active, MetadataImage committed, List<Voter> voters) {}

  private QuorumRequests() {}

  public static Route route(ControllerRequest request, View view) {
    if (view.leads() && request instanceof ControllerRequest.DescribeQuorum) {
      return new Describe();
    }
    if (request instanceof ControllerRequest.ResignController resign) {
      return new Resign(resign.brokerId());
    }
    if (!view.active()) {
      return new ToController();
    }
    if (request instanceof ControllerRequest.DescribeQuorum) {
      return refuse(ErrorCode.NOT_CONTROLLER, "this node does not lead the quorum; ask its leader");
    }
    if (request instanceof ControllerRequest.RunBackupTask task) {
      return new ToBackups(task);
    }
    if (request instanceof ControllerRequest.AddVoter add) {
      Broker broker = view.committed().brokers().get(add.brokerId());
      if (view.committed().nodes().of(add.brokerId()).mode() != NodeState.Mode.ACTIVE) {
        return refuse(
            ErrorCode.INVALID_REQUEST,
            "broker %d cannot vote, because it is draining or has no storage",
            add.brokerId());
      }
      return broker == null
          ? refuse(
              ErrorCode.BROKER_ID_NOT_REGISTERED, "broker %d is not registered", add.brokerId())
          : new ChangeVoters(
              new VoterChange.Add(new Voter(broker.id(), broker.directoryId(), broker.address())));
    }
    if (request instanceof ControllerRequest.RemoveVoter remove) {
      return new ChangeVoters(new VoterChange.Remove(remove.brokerId()));
    }
    if (request instanceof ControllerRequest.UnregisterBroker gone
        && view.voters().stream().anyMatch(it -> it.id() == gone.brokerId())) {
      return refuse(
          ErrorCode.INVALID_REQUEST,
          "broker %d is a voter; remove the voter first",
          gone.brokerId());
    }
    return new ToController();
  }

  /** The response to a request that went to the quorum as {@link ChangeVoters}. */
  public static ControllerResponse responseOf(AnswerVoterChange answer) {
    return answer.error() == ErrorCode.NONE
        ? new ControllerResponse.Done(ErrorCode.NONE)
        : new ControllerResponse.Failed(answer.error(), answer.message());
  }

  private static Route refuse(ErrorCode error, String message, Object... arguments) {
    return new Refuse(Refusal.refuse(error, message, arguments));
  }
}
