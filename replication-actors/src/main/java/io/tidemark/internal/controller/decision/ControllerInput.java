package io.tidemark.internal.controller.decision;

import io.tidemark.internal.format.Voter;
import io.tidemark.internal.metadata.MetadataImage;
import io.tidemark.internal.protocol.controller.ControllerRequest;
import io.tidemark.internal.protocol.controller.QuorumDescription;
import io.tidemark.internal.protocol.controller.ReplicaLogEnd;
import java.util.List;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * An event that drives {@code ControllerCore}, the controller's decision logic: a request, a timer
 * tick, or news from the controller quorum about leadership and commits.
 */
public sealed interface ControllerInput {

  /** An input that only the active controller acts on. Other nodes reject or ignore it. */
  sealed interface ForActiveController extends ControllerInput {}

  /**
   * This node leads the quorum, and the first record of its epoch is committed.
   *
   * @param epoch the quorum epoch
   * @param committed the metadata from all records before {@code nextOffset}
   * @param nextOffset offset of the next record that this controller will append
   * @param wallClockMs this node's time in ms since 1970, from which producer IDs continue
   */
  record Activated(int epoch, MetadataImage committed, long nextOffset, long wallClockMs)
      implements ControllerInput {}

  /** This node no longer leads the quorum. */
  record Deactivated() implements ControllerInput {}

  /**
   * A broker or client has sent a request to the controller.
   *
   * @param token identifies the request, and is returned with the reply
   * @param changeId the ID of a change that came with a valid ticket, and otherwise null
   */
  record RequestReceived(long token, ControllerRequest request, @Nullable UUID changeId)
      implements ForActiveController {
    public RequestReceived(long token, ControllerRequest request) {
      this(token, request, /* changeId= */ null);
    }
  }

  /**
   * A metadata change that other code on this node submits. It gets a reply just as a request does.
   */
  record LocalDecision(long token, MetadataDecision decision) implements ForActiveController {}

  /** The quorum has committed all records of the metadata log below {@code highWatermark}. */
  record Committed(long highWatermark) implements ForActiveController {}

  /** The quorum appended its own record at this offset, after all records of the controller. */
  record ControlRecordAppended(long offset) implements ForActiveController {}

  /** Time has passed; expected every 50 ms, or every 125 ms while the controller is idle. */
  record Tick() implements ForActiveController {}

  /**
   * Triggers the check for failed nodes, voters that must be replaced, and uneven load; expected
   * every 250 ms.
   *
   * @param voters the quorum's latest voters, even if their change is not committed yet
   * @param lateVoters addresses of the nodes that become voters when they first run
   */
  record Heal(List<Voter> voters, QuorumDescription quorum, List<String> lateVoters)
      implements ForActiveController {}

  /**
   * Triggers the check whether the feature level must be set or raised; expected every 250 ms.
   *
   * @param voters the quorum's latest voters, even if their change is not committed yet
   */
  record CheckFeatureLevel(List<Voter> voters) implements ForActiveController {}

  /** A replica's response to {@link ControllerEffect.RequestLogEnd}. */
  record LogEndReported(ReplicaLogEnd logEnd) implements ForActiveController {}
}
