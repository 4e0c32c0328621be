package io.tidemark.management.internal.http;

import akka.http.javadsl.model.StatusCodes;
import io.tidemark.cluster.internal.hosting.JournalOutboxClient;
import io.tidemark.cluster.internal.hosting.OutboxPartitions;
import io.tidemark.cluster.internal.hosting.Readers;
import io.tidemark.cluster.internal.hosting.Services;
import io.tidemark.common.Acl.Operation;
import io.tidemark.internal.protocol.RequiredPermission;
import io.tidemark.internal.protocol.TopicName;
import io.tidemark.internal.readers.ReaderId;
import io.tidemark.internal.readers.Registration.Status;
import io.tidemark.internal.security.ReservedResources;
import io.tidemark.machines.internal.OutboxClient;
import java.util.Map;
import java.util.concurrent.CompletionStage;

/**
 * The HTTP endpoints with which an operator retires or resumes an outbox or a projection, or makes
 * an outbox skip an event.
 */
final class ReaderRoutes {
  private ReaderRoutes() {}

  /** Changes the status of the reader in the parameter {@code reader}. */
  static CompletionStage<?> setStatus(ApiRequest request, Status status) {
    String topic = authorizeTopic(request);
    String reader = request.parameter("reader");
    Readers readers = new Readers(request.node());
    CompletionStage<Boolean> isKnown =
        reader.startsWith(ReaderId.PROJECTION_PREFIX)
            ? readers.setProjectionStatus(
                reader.substring(ReaderId.PROJECTION_PREFIX.length()), status)
            : readers.setOutboxStatus(findOutbox(request, topic), status);
    return requireFound(isKnown, describeUnknown(reader, topic))
        .thenApply(done -> Map.of("status", status.name()));
  }

  /** Makes an outbox skip the event on which it is failing. */
  static CompletionStage<?> skipEvent(ApiRequest request) {
    OutboxPartitions outbox = findOutbox(request, authorizeTopic(request));
    String id = request.parameter("id");
    long sequenceNr = request.longParameter("number", Long.MAX_VALUE);
    return requireFound(outbox.skipEvent(id, sequenceNr), outbox.explainNotSkipped(id, sequenceNr))
        .thenApply(done -> Map.of("skipped", true));
  }

  /** Checks the caller's ACLs, and returns the topic that the reader reads. */
  private static String authorizeTopic(ApiRequest request) {
    request.requirePermission(ReservedResources.OPERATOR);
    String topic = request.hasParameter("topic") ? request.parameter("topic") : TopicName.JOURNAL;
    request.requirePermission(RequiredPermission.topic(Operation.WRITE, topic));
    return topic;
  }

  private static OutboxPartitions findOutbox(ApiRequest request, String topic) {
    String reader = request.parameter("reader");
    if (!reader.startsWith(ReaderId.OUTBOX_PREFIX)) {
      throw request.invalidParameter(
          "reader", "outbox/NAME or, except for a skip, projection/NAME");
    }
    String name = reader.substring(ReaderId.OUTBOX_PREFIX.length());
    if (topic.startsWith(TopicName.MACHINES)) {
      String typeName = topic.substring(TopicName.MACHINES.length());
      MachineTypeClient type = MachineTypeClient.authorize(request, Operation.WRITE, typeName);
      return new OutboxClient(type.newSender(), topic, type.topic().partitions(), name);
    }
    return Services.of(request.node())
        .journals()
        .find(topic)
        .map(journal -> new JournalOutboxClient(journal, name))
        .orElseThrow(
            () -> new HttpException(StatusCodes.NOT_FOUND, describeUnknown(reader, topic)));
  }

  private static String describeUnknown(String reader, String topic) {
    return "%s has never read %s. Check the name, and name the topic of an outbox"
        .formatted(reader, topic);
  }

  private static CompletionStage<?> requireFound(CompletionStage<Boolean> result, String error) {
    return result.thenAccept(
        isFound -> {
          if (!isFound) {
            throw new HttpException(StatusCodes.NOT_FOUND, error);
          }
        });
  }
}
