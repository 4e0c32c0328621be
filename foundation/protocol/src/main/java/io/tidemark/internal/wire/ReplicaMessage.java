package io.tidemark.internal.wire;

import akka.actor.DeadLetterSuppression;
import akka.actor.typed.ActorRef;
import io.tidemark.internal.protocol.NodeIdentity;
import io.tidemark.internal.protocol.PartitionId;
import io.tidemark.internal.protocol.controller.ControllerRequest;
import io.tidemark.internal.protocol.controller.ControllerResponse;
import io.tidemark.internal.protocol.controller.QuorumMessage;
import io.tidemark.internal.protocol.controller.ReplicaLogEnd;
import io.tidemark.internal.protocol.metadata.MetadataOffsets;
import io.tidemark.internal.protocol.replica.ReplicaRequest;
import io.tidemark.internal.protocol.replica.ReplicaResponse;
import org.jspecify.annotations.Nullable;

/**
 * The actor protocol of a partition replica: the messages that it exchanges with clients, other
 * replicas and its own node. The members of the controller quorum, which are the replicas of the
 * metadata log, also use it for elections. The sender of an {@link Ask}, such as a produce or fetch
 * request, chooses a {@code requestId}, which the response repeats. A response that matches no
 * outstanding request is dropped.
 *
 * <p>Replicas and clients may stop at any time, and senders retry. Their requests, responses and
 * local messages are therefore not logged as dead letters.
 */
public sealed interface ReplicaMessage {

  /** Messages of the data path, with a hand-written binary format. */
  sealed interface Data extends ReplicaMessage, DeadLetterSuppression {}

  /** Messages that are only sent within a node; each kind of replica has its own. */
  non-sealed interface Local extends ReplicaMessage, DeadLetterSuppression {}

  /** A request from another actor. */
  record Ask(long requestId, ReplicaRequest<?> request, ActorRef<Reply> replyTo) implements Data {}

  /** The response to an {@link Ask}. */
  record Reply(long requestId, ReplicaResponse response) implements Data {}

  @ControlMessage.Name("replica-describe")
  record Describe(ActorRef<Described> replyTo) implements ReplicaMessage, ControlMessage {}

  /**
   * The current state of a replica.
   *
   * @param lastEpoch the leader epoch of its last record; −1 when it has none
   * @param truncatedRecords number of records that it has truncated since its start, to follow
   *     leaders
   * @param refusedBatches number of fetched batches that it has rejected since its start, because
   *     they were damaged or misplaced
   * @param failure why the replica is offline; null when its log works
   * @param bytes size of its records
   */
  @ControlMessage.Name("replica-described")
  record Described(
      PartitionId partition,
      int brokerId,
      boolean leader,
      int leaderEpoch,
      int lastEpoch,
      long startOffset,
      long endOffset,
      long highWatermark,
      long truncatedRecords,
      long refusedBatches,
      @Nullable String failure,
      long bytes,
      ReplicationDetails details)
      implements ControlMessage {

    /** Creates the description of a replica whose log has failed. */
    public static Described offline(PartitionId partition, int brokerId, @Nullable String failure) {
      return new Described(
          partition,
          brokerId,
          /* leader= */ false,
          /* leaderEpoch= */ -1,
          /* lastEpoch= */ -1,
          /* startOffset= */ -1,
          /* endOffset= */ -1,
          /* highWatermark= */ -1,
          /* truncatedRecords= */ 0,
          /* refusedBatches= */ 0,
          failure,
          /* bytes= */ 0,
          ReplicationDetails.NONE);
    }
  }

  /** The response to {@link BrokerMessage.DescribeLogEnd}. */
  @ControlMessage.Name("log-end-described")
  record LogEndDescribed(ReplicaLogEnd logEnd) implements ReplicaMessage, ControlMessage {}

  /**
   * A message between members of the controller quorum. The receiving member checks the sender's
   * identity instead of the serializer, as in KIP-595.
   */
  sealed interface FromQuorumMember extends ReplicaMessage, ControlMessage {
    NodeIdentity from();
  }

  @ControlMessage.Name("quorum-ask")
  record QuorumAsk(NodeIdentity from, Ask ask) implements FromQuorumMember {}

  @ControlMessage.Name("quorum-reply")
  record QuorumReply(NodeIdentity from, Reply reply) implements FromQuorumMember {}

  /**
   * Rejects a request before it reaches the quorum's logic, because the request's sender is out of
   * date.
   */
  @ControlMessage.Name("outdated")
  record Outdated(NodeIdentity from, QuorumMessage.Expectation expected)
      implements FromQuorumMember {}

  /** Rejects a request from another cluster, or from a node with a cloned data directory. */
  @ControlMessage.Name("rejected")
  record Rejected(NodeIdentity from, String reason) implements FromQuorumMember {}

  @ControlMessage.Name("vote")
  record Vote(
      NodeIdentity from,
      QuorumMessage.VoteRequest request,
      QuorumMessage.Expectation expected,
      ActorRef<VoteReply> replyTo)
      implements FromQuorumMember {}

  @ControlMessage.Name("vote-reply")
  record VoteReply(NodeIdentity from, QuorumMessage.VoteResponse response)
      implements FromQuorumMember {}

  @ControlMessage.Name("begin-quorum-epoch")
  record Begin(NodeIdentity from, QuorumMessage.BeginQuorumEpoch message)
      implements FromQuorumMember {}

  @ControlMessage.Name("end-quorum-epoch")
  record End(NodeIdentity from, QuorumMessage.EndQuorumEpoch message) implements FromQuorumMember {}

  @ControlMessage.Name("hello")
  record Hello(NodeIdentity from, QuorumMessage.HelloRequest request, ActorRef<HelloReply> replyTo)
      implements FromQuorumMember {}

  @ControlMessage.Name("hello-reply")
  record HelloReply(NodeIdentity from, QuorumMessage.HelloResponse response)
      implements FromQuorumMember {}

  /** A request to the active controller. Other nodes respond with NOT_CONTROLLER. */
  @ControlMessage.Name("controller-ask")
  record ControllerAsk(
      long requestId, ControllerRequest request, ActorRef<ControllerAnswered> replyTo)
      implements ReplicaMessage, ControlMessage {}

  /**
   * The response of a controller.
   *
   * @param metadataOffset the end of the committed metadata log when the controller responded, so
   *     metadata with this offset shows the request's effect. It is {@link MetadataOffsets#NONE} if
   *     no controller has responded
   */
  @ControlMessage.Name("controller-answered")
  record ControllerAnswered(long requestId, ControllerResponse response, long metadataOffset)
      implements ControlMessage, DeadLetterSuppression {
    /** Creates a response that says nothing about the metadata log, such as a local rejection. */
    public ControllerAnswered(long requestId, ControllerResponse response) {
      this(requestId, response, MetadataOffsets.NONE);
    }
  }
}
