package io.tidemark.management.internal.http;

import akka.http.javadsl.model.StatusCodes;
import io.tidemark.client.TopicPartition;
import io.tidemark.common.Acl.Operation;
import io.tidemark.internal.metadata.MetadataImage;
import io.tidemark.internal.protocol.PartitionId;
import io.tidemark.internal.protocol.controller.ControllerRequest;
import io.tidemark.internal.protocol.controller.ControllerResponse;
import io.tidemark.internal.security.AuditLog;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.IntFunction;

/**
 * The HTTP endpoints for administrative changes to the cluster, such as moving all replicas off a
 * node (draining it), changing the controller quorum's voters, deleting records, or forcing an
 * unclean election for partitions whose data is lost. They let an operator carry out the fixes that
 * {@code tidemark status} recommends. Most check the caller's ACLs and forward a request to the
 * active controller.
 */
final class RepairRoutes {
  private static final int MAX_ELECTIONS = 500;

  private RepairRoutes() {}

  /** Sends the active controller a request about the node that the parameter {@code node} names. */
  static CompletionStage<Map<String, Boolean>> sendForNode(
      ApiRequest apiRequest, IntFunction<ControllerRequest> requestForNode) {
    return send(
        apiRequest,
        requestForNode.apply((int) apiRequest.longParameter("node", Integer.MAX_VALUE)));
  }

  /** Sends a request to the active controller, and reports only that it has succeeded. */
  static CompletionStage<Map<String, Boolean>> send(
      ApiRequest apiRequest, ControllerRequest request) {
    return sendToController(apiRequest, request).thenApply(response -> Map.of("done", true));
  }

  /**
   * Raises the cluster's feature level to the highest that all nodes support, and returns that
   * level.
   */
  static CompletionStage<Map<String, Integer>> raiseFeatureLevel(ApiRequest apiRequest) {
    return sendToController(apiRequest, new ControllerRequest.RaiseLevel())
        .thenApply(it -> Map.of("level", ((ControllerResponse.LevelRaised) it).level()));
  }

  /**
   * Forces unclean elections for up to 500 partitions in which no replica is known to have the
   * committed records. The caller repeats the request until the response says {@code done}.
   */
  static CompletionStage<Map<String, Object>> acceptLoss(ApiRequest apiRequest) {
    MetadataImage image = apiRequest.node().broker().image();
    List<PartitionId> lost =
        image.partitions().keySet().stream().filter(image::isLost).limit(MAX_ELECTIONS).toList();
    return CompletableFuture.allOf(
            lost.stream()
                .map(
                    partition ->
                        new ControllerRequest.ElectLeader(
                            image.requireTopic(partition.topicId()).name(),
                            partition.partition(),
                            /* unclean= */ true))
                .map(it -> sendToController(apiRequest, it).toCompletableFuture())
                .toArray(CompletableFuture<?>[]::new))
        .thenApply(
            all ->
                Map.of(
                    "done",
                    lost.size() < MAX_ELECTIONS,
                    "partitions",
                    lost.stream().map(image::nameOf).sorted().toList()));
  }

  /**
   * Checks the caller's ACLs and sends a request to the active controller. An error response fails
   * the stage with status 409.
   */
  private static CompletionStage<ControllerResponse> sendToController(
      ApiRequest apiRequest, ControllerRequest request) {
    return apiRequest
        .sendToController(request)
        .thenApply(
            response -> {
              if (response instanceof ControllerResponse.Failed failed) {
                // An election is one of several that accept a loss, and the others may have
                // succeeded.
                boolean isPossiblyDone =
                    AuditLog.isPossiblyDone(failed.error())
                        || request instanceof ControllerRequest.ElectLeader;
                throw isPossiblyDone
                    ? new HttpException(StatusCodes.CONFLICT, failed.message())
                    : HttpException.refusal(failed.message());
              }
              return response;
            });
  }

  /**
   * Deletes a partition's records below the offset in the parameter {@code before}, and returns the
   * new log start offset.
   */
  static CompletionStage<Map<String, Long>> deleteRecords(ApiRequest apiRequest) {
    TopicPartition topicPartition = apiRequest.authorizePartition(Operation.DELETE);
    return apiRequest
        .node()
        .client()
        .admin()
        .deleteRecords(
            topicPartition.topic(),
            topicPartition.partition(),
            apiRequest.longParameter("before", Long.MAX_VALUE))
        .thenApply(startOffset -> Map.of("startOffset", startOffset));
  }
}
