package io.tidemark.management.internal.http;

import akka.http.javadsl.model.StatusCodes;
import io.tidemark.client.TopicPartition;
import io.tidemark.cluster.internal.node.Node;
import io.tidemark.common.Acl.Operation;
import io.tidemark.internal.metadata.TopicImage;
import io.tidemark.internal.protocol.RequiredPermission;
import io.tidemark.internal.security.Caller;
import io.tidemark.internal.security.ReservedResources;
import io.tidemark.machine.internal.core.model.MachineCall;
import java.util.Map;

/**
 * A request to the dashboard's HTTP API, with the caller's identity and the query parameters. Its
 * methods validate parameters and check the caller's ACLs, and throw an {@link HttpException} with
 * the appropriate status, so that all routes report such errors in the same way.
 */
record ApiRequest(Node node, Caller caller, Map<String, String> parameters) {
  /** Returns whether the cluster's ACLs grant the permission to the caller. */
  boolean may(RequiredPermission access) {
    return node.broker().allows(caller, access);
  }

  /** Fails the request with status 403 unless the caller has the permission. */
  void require(RequiredPermission access) {
    if (!may(access)) {
      throw new HttpException(
          StatusCodes.FORBIDDEN,
          "'%s' is not authorized for: %s; %s"
              .formatted(caller.user(), access, ReservedResources.adviceFor(access)));
    }
  }

  /** Returns whether the query parameter is present and not empty. */
  boolean has(String name) {
    return !text(name).isEmpty();
  }

  /** Returns the value of a query parameter, or an empty string if it is missing. */
  String text(String name) {
    return parameters.getOrDefault(name, "");
  }

  /** Returns a required parameter, validated by the rules for state machine IDs, keys and names. */
  String name(String parameter) {
    try {
      return MachineCall.checked(parameter, text(parameter));
    } catch (IllegalArgumentException e) {
      throw new HttpException(StatusCodes.BAD_REQUEST, e.getMessage());
    }
  }

  /** Returns a required query parameter, which must be an integer from 0 to {@code most}. */
  long number(String name, long most) {
    if (!text(name).matches("\\d{1,18}") || Long.parseLong(text(name)) > most) {
      throw wrong(name, "a number from 0" + (most < Integer.MAX_VALUE ? " to " + most : ""));
    }
    return Long.parseLong(text(name));
  }

  /**
   * Returns the partition that the parameters name. The ACLs are checked first, so that
   * unauthorized callers cannot find out whether the topic exists.
   */
  TopicPartition partition(Operation operation) {
    require(RequiredPermission.topic(operation, text("topic")));
    TopicImage topic = node.broker().image().topicsByName().get(text("topic"));
    if (topic == null) {
      throw new HttpException(
          StatusCodes.NOT_FOUND, "Topic '%s' does not exist".formatted(text("topic")));
    }
    return new TopicPartition(topic.name(), (int) number("partition", topic.partitions() - 1));
  }

  /** Creates an error with status 400 that quotes a parameter's value and says which values are allowed. */
  HttpException wrong(String name, String allowed) {
    return new HttpException(
        StatusCodes.BAD_REQUEST, "%s = '%s'; allowed: %s".formatted(name, text(name), allowed));
  }
}
