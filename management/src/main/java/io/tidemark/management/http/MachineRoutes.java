package io.tidemark.management.http;

import akka.actor.typed.ActorSystem;
import akka.http.javadsl.model.StatusCodes;
import io.tidemark.common.Acl.Operation;
import io.tidemark.metadata.Topic;
import io.tidemark.protocol.Access;
import io.tidemark.protocol.ControllerRequest;
import io.tidemark.protocol.TopicName;
import io.tidemark.recipes.Locks;
import java.util.Map;
import java.util.concurrent.CompletionStage;

/** Removes a type of machine, and frees a lock. */
final class MachineRoutes {
  private MachineRoutes() {}

  static CompletionStage<?> removeType(ApiRequest request) {
    String type = request.text("type");
    return Repairs.send(
        request,
        new ControllerRequest.RemoveMachineType(
            type, requireType(request, Operation.DELETE, type).id()));
  }

  static CompletionStage<?> releaseLock(ApiRequest request, ActorSystem<?> system) {
    requireType(request, Operation.WRITE, "locks");
    if (!request.has("name")) {
      throw request.wrong("name", "that of a lock");
    }
    return Locks.get(system)
        .forceRelease(request.text("name"))
        .thenApply(former -> Map.of("released", former.stream().toList()));
  }

  /** Only authorized callers learn whether the type exists. */
  static Topic requireType(ApiRequest request, Operation operation, String type) {
    request.require(Access.topic(operation, TopicName.MACHINES + type));
    Topic topic = request.node().broker().image().topicsByName().get(TopicName.MACHINES + type);
    if (topic == null) {
      throw new HttpException(
          StatusCodes.NOT_FOUND,
          "Machine type '%s' does not exist; 'tidemark status' lists the types".formatted(type));
    }
    return topic;
  }
}
