package io.tidemark.management.internal.http;

import akka.actor.typed.ActorSystem;
import akka.http.javadsl.model.StatusCodes;
import io.tidemark.common.Acl.Operation;
import io.tidemark.internal.metadata.TopicImage;
import io.tidemark.internal.protocol.RequiredPermission;
import io.tidemark.internal.protocol.TopicName;
import io.tidemark.internal.protocol.controller.ControllerRequest;
import io.tidemark.internal.protocol.replica.SessionRequest;
import io.tidemark.machine.Machines;
import io.tidemark.machine.ParkedWork;
import io.tidemark.machine.internal.RuntimeRequestSender;
import io.tidemark.machine.internal.core.model.MachineCall;
import io.tidemark.machine.internal.core.model.MachineView;
import io.tidemark.recipes.Locks;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.CompletionStage;

/** Shows machines, changes their parked work, removes a type, and frees a lock. */
final class MachineRoutes {
  /** Shorter than the wait of the page, so that it can show the reason. */
  private static final Duration TIMEOUT = Duration.ofSeconds(12);

  private MachineRoutes() {}

  static CompletionStage<?> inspect(ApiRequest request) {
    TopicImage topic = requireType(request, Operation.READ, request.text("type"));
    String id = name(request, "id");
    long from = request.has("from") ? request.number("from", Long.MAX_VALUE) : -1;
    return new RuntimeRequestSender(
            request.node().standbys().client(topic.name())::call,
            TIMEOUT,
            (error, unknown, reason) -> new HttpException(StatusCodes.SERVICE_UNAVAILABLE, reason))
        .call(
            "Reading machine '%s'".formatted(id),
            SessionRequest.Kind.READ,
            MachineView.request(id, from),
            count -> MachineCall.partitionOf(id, count))
        .thenApply(it -> Map.of("machine", MachineView.decode(it)));
  }

  static CompletionStage<?> listParked(ApiRequest request, ActorSystem<?> system) {
    return parked(request, Operation.READ, system).list().thenApply(it -> Map.of("parked", it));
  }

  static CompletionStage<?> retry(ApiRequest request, ActorSystem<?> system) {
    return parked(request, Operation.WRITE, system)
        .retry(name(request, "id"), name(request, "key"))
        .thenApply(it -> Map.of("found", it));
  }

  static CompletionStage<?> discard(ApiRequest request, ActorSystem<?> system) {
    if (request.has("to")) {
      return parked(request, Operation.WRITE, system)
          .discardMessagesTo(name(request, "to"))
          .thenApply(it -> Map.of("discarded", it));
    }
    return parked(request, Operation.WRITE, system)
        .discard(name(request, "id"), name(request, "key"))
        .thenApply(it -> Map.of("found", it));
  }

  private static String name(ApiRequest request, String parameter) {
    try {
      return MachineCall.checked(parameter, request.text(parameter));
    } catch (IllegalArgumentException e) {
      throw new HttpException(StatusCodes.BAD_REQUEST, e.getMessage());
    }
  }

  private static ParkedWork parked(ApiRequest request, Operation operation, ActorSystem<?> system) {
    requireType(request, operation, request.text("type"));
    return Machines.get(system).parkedWork(request.text("type"));
  }

  static CompletionStage<?> removeType(ApiRequest request) {
    String type = request.text("type");
    return RepairRoutes.send(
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
  static TopicImage requireType(ApiRequest request, Operation operation, String type) {
    request.require(RequiredPermission.topic(operation, TopicName.MACHINES + type));
    TopicImage topic =
        request.node().broker().image().topicsByName().get(TopicName.MACHINES + type);
    if (topic == null) {
      throw new HttpException(
          StatusCodes.NOT_FOUND,
          "Machine type '%s' does not exist; 'tidemark status' lists the types".formatted(type));
    }
    return topic;
  }
}
