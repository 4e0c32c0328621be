package io.tidemark.management.internal.http;

import akka.http.javadsl.model.StatusCodes;
import io.tidemark.client.TopicPartition;
import io.tidemark.cluster.internal.node.Node;
import io.tidemark.common.Acl.Operation;
import io.tidemark.internal.metadata.TopicImage;
import io.tidemark.internal.protocol.RequiredPermission;
import io.tidemark.internal.protocol.controller.ControllerRequest;
import io.tidemark.internal.protocol.controller.ControllerResponse;
import io.tidemark.internal.security.Caller;
import io.tidemark.internal.security.ReservedResources;
import io.tidemark.machines.internal.core.model.MachineCall;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/**
 * A request to the dashboard's HTTP API, with the caller's identity and the query parameters. Its
 * methods validate parameters and check the caller's ACLs, and throw an {@link HttpException} with
 * the appropriate status, so that all routes report such errors in the same way.
 */
record ApiRequest(Node node, Caller caller, Map<String, String> parameters) {
  /** Returns whether the cluster's ACLs grant the permission to the caller. */
  boolean isAuthorized(RequiredPermission permission) {
    return node.broker().allows(caller, permission);
  }

  /** Fails the request with status 403 unless the caller has the permission. */
  void requirePermission(RequiredPermission permission) {
    if (!isAuthorized(permission)) {
      throw new HttpException(
          StatusCodes.FORBIDDEN,
          "'%s' is not authorized for: %s; %s"
              .formatted(caller.user(), permission, ReservedResources.adviceFor(permission)));
    }
  }

  /**
   * Checks the caller's ACLs, and sends a request to the active controller in the caller's name.
   */
  CompletionStage<ControllerResponse> sendToController(ControllerRequest request) {
    requirePermission(request.requiredPermission());
    CompletableFuture<ControllerResponse> response = new CompletableFuture<>();
    node.broker().sendToController(caller, request, response::complete);
    return response;
  }

  /** Returns whether the query parameter is present and not empty. */
  boolean hasParameter(String name) {
    return !parameter(name).isEmpty();
  }

  /** Returns the value of a query parameter, or an empty string if it is missing. */
  String parameter(String name) {
    return parameters.getOrDefault(name, "");
  }

  /** Returns a required parameter, validated by the rules for state machine IDs, keys and names. */
  String nameParameter(String parameter) {
    try {
      return MachineCall.validateKeyPart(parameter, parameter(parameter));
    } catch (IllegalArgumentException e) {
      throw new HttpException(StatusCodes.BAD_REQUEST, e.getMessage());
    }
  }

  /** Returns a required query parameter, which must be an integer from 0 to {@code max}. */
  long longParameter(String name, long max) {
    if (!parameter(name).matches("\\d{1,18}") || Long.parseLong(parameter(name)) > max) {
      throw invalidParameter(
          name, "a number from 0" + (max < Integer.MAX_VALUE ? " to " + max : ""));
    }
    return Long.parseLong(parameter(name));
  }

  /**
   * Returns the partition that the parameters name. The ACLs are checked first, so that
   * unauthorized callers cannot find out whether the topic exists.
   */
  TopicPartition authorizePartition(Operation operation) {
    requirePermission(RequiredPermission.topic(operation, parameter("topic")));
    TopicImage topic = node.broker().image().topicsByName().get(parameter("topic"));
    if (topic == null) {
      throw new HttpException(
          StatusCodes.NOT_FOUND, "Topic '%s' does not exist".formatted(parameter("topic")));
    }
    return new TopicPartition(
        topic.name(), (int) longParameter("partition", topic.partitions() - 1));
  }

  /**
   * Creates an error with status 400 that quotes a parameter's value and says which values are
   * allowed.
   */
  HttpException invalidParameter(String name, String allowed) {
    return new HttpException(
        StatusCodes.BAD_REQUEST,
        "%s = '%s'; allowed: %s".formatted(name, parameter(name), allowed));
  }
}
