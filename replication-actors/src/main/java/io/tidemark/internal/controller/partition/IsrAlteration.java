package io.tidemark.internal.controller.partition;

import static io.tidemark.internal.controller.decision.ControllerRejections.reject;

import io.tidemark.common.ErrorCode;
import io.tidemark.internal.controller.decision.MetadataBatchBuilder;
import io.tidemark.internal.metadata.MetadataImage;
import io.tidemark.internal.metadata.RegisteredBroker;
import io.tidemark.internal.protocol.controller.ControllerRequest.AlterPartition;
import io.tidemark.internal.protocol.controller.ControllerRequest.AlterPartitions;
import io.tidemark.internal.protocol.controller.ControllerRequest.IsrMember;
import io.tidemark.internal.protocol.controller.ControllerResponse;
import io.tidemark.internal.protocol.controller.ControllerResponse.PartitionAltered;
import io.tidemark.internal.protocol.controller.ControllerResponse.PartitionsAltered;
import io.tidemark.internal.protocol.metadata.PartitionState;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Handles AlterPartition on the active controller, with which a partition's leader proposes a new
 * set of in-sync replicas (KIP-497, KIP-903, KIP-966). A proposal is rejected if its leader epoch,
 * partition epoch or broker epoch is outdated, or if it includes a follower that has since been
 * fenced or restarted. Otherwise a replica that lacks committed records could later be elected.
 */
public final class IsrAlteration {
  private IsrAlteration() {}

  /**
   * Passes each ISR proposal of a batch to the given handler, and combines the responses. A
   * rejected proposal does not affect the others.
   */
  public static ControllerResponse alterAll(
      AlterPartitions request, Function<AlterPartition, ControllerResponse> alter) {
    List<AlterPartition> proposals = request.proposals();
    if (proposals == null
        || proposals.size() > AlterPartitions.MAX_PROPOSALS
        || proposals.stream().anyMatch(Objects::isNull)) {
      return reject(
          ErrorCode.INVALID_REQUEST,
          "invalid batch of ISR proposals: one is missing, or there are more than %s",
          AlterPartitions.MAX_PROPOSALS);
    }
    return new PartitionsAltered(ErrorCode.NONE, proposals.stream().map(alter).toList());
  }

  /**
   * Validates and applies a leader's ISR proposal. Returns the partition's new state, or a
   * rejection.
   */
  public static ControllerResponse alter(AlterPartition request, MetadataBatchBuilder changes) {
    PartitionState state =
        request.partition() == null ? null : changes.image().partition(request.partition());
    if (state == null) {
      return reject(ErrorCode.UNKNOWN_TOPIC_ID, "partition %s does not exist", request.partition());
    }
    ControllerResponse rejection = checkEpochs(request, state, changes.image());
    if (rejection == null) {
      rejection = checkMembers(request, state, changes.image());
    }
    if (rejection != null) {
      return rejection;
    }
    Set<Integer> isr =
        request.isr().stream().map(IsrMember::brokerId).collect(Collectors.toUnmodifiableSet());
    changes.reelect(
        request.partition(),
        (election, before) -> Optional.of(election.alterIsr(before, isr, request.recovering())));
    return new PartitionAltered(
        ErrorCode.NONE, request.partition(), changes.image().requirePartition(request.partition()));
  }

  /**
   * Checks that the proposal comes from the current leader, with the current leader, broker and
   * partition epochs. Returns a rejection, or null if it does.
   */
  private static @Nullable ControllerResponse checkEpochs(
      AlterPartition request, PartitionState state, MetadataImage image) {
    if (request.leaderEpoch() < state.leaderEpoch()) {
      return reject(
          ErrorCode.FENCED_LEADER_EPOCH,
          "partition %s has leader epoch %s, but the request has %s",
          request.partition(),
          state.leaderEpoch(),
          request.leaderEpoch());
    }
    if (request.leaderEpoch() > state.leaderEpoch()) {
      return rejectNewerEpoch(request, "leader epoch", request.leaderEpoch(), state.leaderEpoch());
    }
    if (state.leader() == PartitionState.NO_LEADER || request.leaderId() != state.leader()) {
      return reject(
          ErrorCode.INVALID_REQUEST,
          "partition %s is led by broker %s, not by %s",
          request.partition(),
          state.leader(),
          request.leaderId());
    }
    long brokerEpoch = image.requireBroker(state.leader()).epoch();
    if (request.brokerEpoch() != brokerEpoch) {
      return reject(
          ErrorCode.STALE_BROKER_EPOCH,
          "broker %s has epoch %s, but the request has %s",
          request.leaderId(),
          brokerEpoch,
          request.brokerEpoch());
    }
    if (request.partitionEpoch() < state.partitionEpoch()) {
      return reject(
          ErrorCode.INVALID_UPDATE_VERSION,
          "partition %s has partition epoch %s, but the request has %s; wait for new metadata",
          request.partition(),
          state.partitionEpoch(),
          request.partitionEpoch());
    }
    if (request.partitionEpoch() > state.partitionEpoch()) {
      return rejectNewerEpoch(
          request, "partition epoch", request.partitionEpoch(), state.partitionEpoch());
    }
    return null;
  }

  /**
   * Checks that the proposed ISR consists of the leader and of live replicas that have not
   * restarted since their last fetch. Returns a rejection, or null if it does.
   */
  private static @Nullable ControllerResponse checkMembers(
      AlterPartition request, PartitionState state, MetadataImage image) {
    List<Integer> proposed =
        request.isr() == null || request.isr().stream().anyMatch(Objects::isNull)
            ? List.of()
            : request.isr().stream().map(IsrMember::brokerId).toList();
    boolean hasDuplicates = Set.copyOf(proposed).size() < proposed.size();
    if (hasDuplicates
        || !proposed.contains(state.leader())
        || !state.replicas().containsAll(proposed)) {
      return reject(
          ErrorCode.INVALID_REQUEST,
          "ISR %s of partition %s is invalid: it must contain the leader %s and only replicas of %s, each once",
          proposed,
          request.partition(),
          state.leader(),
          state.replicas());
    }
    if (request.recovering() && (!state.recovering() || proposed.size() > 1)) {
      return reject(
          ErrorCode.INVALID_REQUEST,
          "partition %s: only an unclean election starts a recovery, and only its leader can be in sync"
              + " until the recovery ends",
          request.partition());
    }
    for (IsrMember member : request.isr()) {
      RegisteredBroker broker = image.brokers().get(member.brokerId());
      boolean isEligible =
          broker != null
              && broker.isEligible()
              && broker.epoch() == member.brokerEpoch()
              && !state.offline().contains(member.brokerId());
      if (member.brokerId() != state.leader() && !isEligible) {
        return reject(
            ErrorCode.INELIGIBLE_REPLICA,
            "broker %s cannot join the ISR of partition %s: it is fenced, it is shutting down, its replica"
                + " is offline, or it has restarted since",
            member.brokerId(),
            request.partition());
      }
    }
    return null;
  }

  /**
   * Rejects a request whose epoch is higher than this controller knows. Only a newer controller can
   * have assigned that epoch.
   */
  private static ControllerResponse rejectNewerEpoch(
      AlterPartition request, String epochName, int requestEpoch, int currentEpoch) {
    return reject(
        ErrorCode.NOT_CONTROLLER,
        "partition %s has %s %s here, but the request has %s: this controller was replaced; ask the new one",
        request.partition(),
        epochName,
        currentEpoch,
        requestEpoch);
  }
}
