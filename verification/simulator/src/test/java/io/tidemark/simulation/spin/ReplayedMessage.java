package io.tidemark.simulation.spin;

import io.tidemark.common.ErrorCode;
import io.tidemark.internal.protocol.controller.QuorumMessage.VoteRequest;
import io.tidemark.internal.protocol.controller.QuorumMessage.VoteResponse;
import io.tidemark.internal.protocol.replica.FetchRequest;
import io.tidemark.internal.protocol.replica.FetchResponse;
import io.tidemark.internal.quorum.model.QuorumInput;
import io.tidemark.internal.quorum.model.QuorumInput.BeginEpochReceived;
import io.tidemark.internal.quorum.model.QuorumInput.EndEpochReceived;
import io.tidemark.internal.quorum.model.QuorumInput.HelloRequestReceived;
import io.tidemark.internal.quorum.model.QuorumInput.HelloResponseReceived;
import io.tidemark.internal.quorum.model.QuorumInput.RequestReceived;
import io.tidemark.internal.quorum.model.QuorumInput.ResponseReceived;
import io.tidemark.internal.quorum.model.QuorumInput.VoteRequestReceived;
import io.tidemark.internal.quorum.model.QuorumInput.VoteResponseReceived;
import io.tidemark.internal.record.RecordBatches;

/** A message between two real members of the quorum, as the input that its receiver gets. */
record ReplayedMessage(int sender, int receiver, QuorumInput input) {
  /** The value with which {@code quorum.pml} prints a missing leader or vote. */
  static final int NOBODY = 9;

  static int idOrNobody(int brokerId) {
    return brokerId < 0 ? NOBODY : brokerId;
  }

  boolean isResponse() {
    return input instanceof VoteResponseReceived
        || input instanceof ResponseReceived
        || input instanceof HelloResponseReceived;
  }

  boolean isHelloRequest() {
    return input instanceof HelloRequestReceived;
  }

  /** Returns whether this is an error that only causes a retry, which the model treats as lost. */
  boolean isRetriableError() {
    if (input instanceof ResponseReceived received) {
      ErrorCode error = ((FetchResponse) received.response()).error();
      return error == ErrorCode.NOT_LEADER_OR_FOLLOWER || error == ErrorCode.UNKNOWN_LEADER_EPOCH;
    }
    return input instanceof VoteResponseReceived received
        && received.response().error() == ErrorCode.INCONSISTENT_VOTER_SET;
  }

  /** Describes the message as the model does, which prints nothing for a Hello. */
  String describe() {
    if (input instanceof VoteRequestReceived received) {
      VoteRequest request = received.request();
      String kind = request.preVote() ? "PRE_VOTE_REQUEST" : "VOTE_REQUEST";
      return describeLogEnd(kind, request.epoch(), request.lastEpoch(), request.endOffset());
    } else if (input instanceof VoteResponseReceived received) {
      return describe(received.response());
    } else if (input instanceof RequestReceived received) {
      FetchRequest fetch = (FetchRequest) received.request();
      return describeLogEnd(
          "FETCH", fetch.leaderEpoch(), fetch.lastFetchedEpoch(), fetch.fetchOffset());
    } else if (input instanceof ResponseReceived received) {
      return describe((FetchResponse) received.response());
    } else if (input instanceof BeginEpochReceived begin) {
      return describeLeader("BEGIN_EPOCH", begin.message().epoch(), begin.message().leaderId());
    } else if (input instanceof EndEpochReceived end) {
      return describeLeader("END_EPOCH", end.message().epoch(), end.message().leaderId());
    }
    return "";
  }

  private static String describe(VoteResponse response) {
    return "%s(granted=%s epoch=%s leader=%s) "
        .formatted(
            response.preVote() ? "PRE_VOTE_RESPONSE" : "VOTE_RESPONSE",
            response.granted() ? 1 : 0,
            response.epoch(),
            idOrNobody(response.leaderId()));
  }

  private static String describe(FetchResponse response) {
    FetchResponse.Diverging diverging = response.diverging();
    if (response.error() != ErrorCode.NONE) {
      FetchResponse.CurrentLeader leader = response.currentLeader();
      return describeLeader(response.error().name(), leader.leaderEpoch(), leader.leaderId());
    } else if (diverging != null) {
      return "DIVERGING(end=%s@%s) ".formatted(diverging.epoch(), diverging.endOffset());
    }
    var batches = RecordBatches.parse(response.records());
    int recordEpoch = batches.isEmpty() ? 0 : batches.get(0).leaderEpoch();
    return "RECORDS(record=%s hw=%s) ".formatted(recordEpoch, response.highWatermark());
  }

  private static String describeLogEnd(String kind, int epoch, int lastEpoch, long endOffset) {
    return "%s(epoch=%s end=%s@%s) ".formatted(kind, epoch, Math.max(0, lastEpoch), endOffset);
  }

  private static String describeLeader(String kind, int epoch, int leaderId) {
    return "%s(epoch=%s leader=%s) ".formatted(kind, epoch, idOrNobody(leaderId));
  }
}
