package io.tidemark.management.internal.http;

import akka.http.javadsl.model.StatusCodes;
import io.tidemark.cluster.internal.hosting.Readers;
import io.tidemark.cluster.internal.hosting.Services;
import io.tidemark.common.Acl.Operation;
import io.tidemark.common.ErrorCode;
import io.tidemark.internal.metadata.TopicImage;
import io.tidemark.internal.protocol.RequiredPermission;
import io.tidemark.internal.protocol.TopicName;
import io.tidemark.internal.readers.ReaderId;
import io.tidemark.internal.readers.Registration.Status;
import io.tidemark.internal.security.ReservedResources;
import io.tidemark.machines.internal.OutboxClient;
import io.tidemark.machines.internal.RuntimeRequestSender;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/** The HTTP endpoints with which an operator retires or resumes an outbox or a projection. */
final class ReaderRoutes {
  private ReaderRoutes() {}

  /** Changes the status of the reader in the parameter {@code reader}. */
  static CompletionStage<?> setStatus(ApiRequest request, Status status) {
    request.requirePermission(ReservedResources.OPERATOR);
    if (!request.hasParameter("reader")) {
      throw request.invalidParameter("reader", "outbox/NAME or projection/NAME");
    }
    String topic = request.hasParameter("topic") ? request.parameter("topic") : TopicName.JOURNAL;
    request.requirePermission(RequiredPermission.topic(Operation.WRITE, topic));
    String reader = request.parameter("reader");
    return setStatus(request, topic, reader, status)
        .thenApply(
            isKnown -> {
              if (!isKnown) {
                throw new HttpException(
                    StatusCodes.NOT_FOUND,
                    "%s has never read %s. Check the name, and name the topic of an outbox"
                        .formatted(reader, topic));
              }
              return Map.of("status", status.name());
            });
  }

  private static CompletionStage<Boolean> setStatus(
      ApiRequest request, String topic, String reader, Status status) {
    Readers readers = new Readers(request.node());
    if (reader.startsWith(ReaderId.PROJECTION_PREFIX)) {
      return readers.setProjectionStatus(
          reader.substring(ReaderId.PROJECTION_PREFIX.length()), status);
    }
    TopicImage image = request.node().broker().image().topicsByName().get(topic);
    if (image != null && topic.startsWith(TopicName.MACHINES)) {
      OutboxClient outbox = machineOutbox(request, topic);
      return readers.setOutboxStatus(
          topic,
          image.partitions(),
          outbox.outboxName(),
          status,
          it -> outbox.setStatus(it, status));
    }
    return Services.of(request.node())
        .journals()
        .find(topic)
        .map(journal -> readers.setOutboxStatus(journal, outboxName(request), status))
        .orElseGet(() -> CompletableFuture.completedFuture(false));
  }

  private static String outboxName(ApiRequest request) {
    if (!request.parameter("reader").startsWith(ReaderId.OUTBOX_PREFIX)) {
      throw request.invalidParameter("reader", "outbox/NAME");
    }
    return request.parameter("reader").substring(ReaderId.OUTBOX_PREFIX.length());
  }

  /** Checks the caller's ACLs, and returns a client for an outbox of a state machine type. */
  static OutboxClient machineOutbox(ApiRequest request, String topic) {
    MachineTypeClient.authorize(
        request, Operation.WRITE, topic.substring(TopicName.MACHINES.length()));
    RuntimeRequestSender sender =
        new RuntimeRequestSender(
            Services.of(request.node()).standbys().client(topic)::submit,
            request.node().system().settings().config().getDuration("tidemark.client.api-timeout"),
            (error, isOutcomeUnknown, message) ->
                new HttpException(
                    error == ErrorCode.INVALID_REQUEST
                        ? StatusCodes.NOT_FOUND
                        : StatusCodes.SERVICE_UNAVAILABLE,
                    message));
    return new OutboxClient(sender, outboxName(request));
  }
}
