package io.tidemark.management.internal.http;

import org.jspecify.annotations.Nullable;
import akka.http.javadsl.model.StatusCodes;
import io.tidemark.common.Acl.Operation;
import io.tidemark.common.ErrorCode;
import io.tidemark.common.JournalException;
import io.tidemark.internal.dispatch.FailureCauses;
import io.tidemark.internal.entityjournal.JournalPartitions;
import io.tidemark.internal.entityjournal.JournalRecord;
import io.tidemark.internal.entityjournal.SerializedPayload;
import io.tidemark.internal.entityjournal.store.EventReplay;
import io.tidemark.internal.entityjournal.store.EventStore;
import io.tidemark.internal.entityjournal.store.SkippedEventStore;
import io.tidemark.internal.entityjournal.store.StateStore;
import io.tidemark.internal.protocol.RequiredPermission;
import io.tidemark.internal.protocol.TopicName;
import io.tidemark.internal.security.ReservedResources;
import io.tidemark.machine.internal.OutboxClient;
import io.tidemark.machine.internal.RuntimeRequestSender;
import io.tidemark.machine.internal.core.model.StoredValueFormatter;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;

/**
 * The HTTP endpoints with which an operator inspects an Akka Persistence entity in the replicated
 * journal. One returns a page of the entity's events and its durable state, without deserializing
 * them or starting the entity. The other makes an outbox skip an event on which it keeps failing,
 * and also works for the outbox of a state machine type.
 */
final class EntityHistory {
  private static final int MAX_EVENTS = 100;
  private static final String OUTBOX = "outbox/";

  /**
   * An event or a durable state, formatted for display.
   *
   * @param type the serializer's manifest, usually a class name
   * @param value the first bytes of the serialized event or state, as text or in hexadecimal
   */
  record DisplayedEntry(
      long sequenceNr, long timeMs, String type, List<String> tags, @Nullable String value) {}

  /**
   * One page of an entity's events, together with its durable state.
   *
   * @param highest the highest sequence number of the entity's events, or 0 if it has none
   * @param deletedTo the sequence number up to which events are deleted, or 0 if the deletion does
   *     not reach this page
   * @param next the sequence number at which the next page begins, or 0 on the last page
   * @param state the entity's durable state, with its revision as the sequence number, or null if
   *     it has none
   */
  record HistoryPage(
      long highest, long deletedTo, List<DisplayedEntry> events, long next, @Nullable DisplayedEntry state) {}

  private EntityHistory() {}

  /** Makes an outbox skip the event on which it is failing. */
  static CompletionStage<?> skip(ApiRequest request) {
    request.require(ReservedResources.OPERATOR);
    if (request.has("topic") && request.text("topic").startsWith(TopicName.MACHINES)) {
      return skipOfMachine(request, request.text("topic"));
    }
    JournalPartitions streams = journalOf(request, Operation.WRITE);
    if (!request.has("reader")) {
      throw request.wrong("reader", "outbox/NAME");
    }
    return new SkippedEventStore(streams, request.text("reader"))
        .skip(request.text("id"), request.number("number", Long.MAX_VALUE))
        .handle(
            (done, failure) -> {
              if (failure == null) {
                return Map.of("skipped", true);
              }
              Throwable cause = FailureCauses.cause(failure);
if (cause instanceof JournalException rejection && rejection.error() == ErrorCode.INVALID_REQUEST) {
throw new HttpException(StatusCodes.NOT_FOUND, rejection.getMessage()); }
throw new CompletionException(cause);
            });
  }

  /** Makes the outbox of a state machine type skip the event on which it is failing. */
  private static CompletionStage<?> skipOfMachine(ApiRequest request, String topic) {
    MachineTypeClient.authorize(
        request, Operation.WRITE, topic.substring(TopicName.MACHINES.length()));
    if (!request.text("reader").startsWith(OUTBOX)) {
      throw request.wrong("reader", "outbox/NAME");
    }
    RuntimeRequestSender calls =
        new RuntimeRequestSender(
            request.node().standbys().client(topic)::call,
            request.node().system().settings().config().getDuration("tidemark.client.api-timeout"),
            (error, isUnknown, message) ->
                new HttpException(
                    error == ErrorCode.INVALID_REQUEST
                        ? StatusCodes.NOT_FOUND
                        : StatusCodes.SERVICE_UNAVAILABLE,
                    message));
    return new OutboxClient(calls, request.text("reader").substring(OUTBOX.length()))
        .skip(request.text("id"), request.number("number", Long.MAX_VALUE))
        .thenApply(done -> Map.of("skipped", true));
  }

  /** Checks the caller's ACLs, and returns the journal that the parameter {@code topic} names, or else the default journal. The request must also name an entity. */
  private static JournalPartitions journalOf(ApiRequest request, Operation operation) {
    String topic = request.has("topic") ? request.text("topic") : TopicName.JOURNAL;
    request.require(RequiredPermission.topic(operation, topic));
    if (!request.has("id")) {
      throw request.wrong("id", "a persistence ID, such as Account|7");
    }
    JournalPartitions streams = request.node().journals().find(topic).orElse(null);
    if (streams == null) {
      throw new HttpException(
          StatusCodes.NOT_FOUND,
          "No entity has used the replicated journal; see docs/how-to/entities.md");
    }
    return streams;
  }

  /** Returns a page of the events of the entity {@code id}, starting at the sequence number in the parameter {@code from}. */
  static CompletionStage<HistoryPage> read(ApiRequest request) {
    JournalPartitions streams = journalOf(request, Operation.READ);
    String id = request.text("id");
    long from = request.has("from") ? request.number("from", Long.MAX_VALUE) : 1;

    EventStore store = new EventStore(streams);
    CompletionStage<DisplayedEntry> state =
        new StateStore(streams).get(id).thenApply(it -> it.map(EntityHistory::show).orElse(null));
    return store
        .head(id)
        .thenCompose(
            head -> {
              EventReplay replay = store.replay(id, head, from, Long.MAX_VALUE);
              return fill(replay, new ArrayList<>())
                  .thenCombine(
                      state,
                      (events, shown) -> {
                        long next = 0;
if (events.size() > MAX_EVENTS) { next = events.remove(MAX_EVENTS).sequenceNr(); }
                        return new HistoryPage(
                            head.number(), replay.deletedTo(), events, next, shown);
                      });
            });
  }

  /**
   * Reads a page of events plus one more, whose sequence number says where the next page begins.
   */
  private static CompletionStage<List<DisplayedEntry>> fill(
      EventReplay replay, List<DisplayedEntry> shown) {
    if (!replay.hasNext() || shown.size() > MAX_EVENTS) {
      return CompletableFuture.completedFuture(shown);
    }
    return replay
        .next()
        .thenCompose(
            events -> {
              events.stream()
                  .limit(MAX_EVENTS + 1L - shown.size())
                  .forEach(
                      event ->
                          shown.add(
                              show(
                                  event.sequenceNr(),
                                  event.timestamp(),
                                  event.tags(),
                                  event.payload())));
              return fill(replay, shown);
            });
  }

  private static DisplayedEntry show(JournalRecord.State state) {
    List<String> tags = state.tag().isEmpty() ? List.of() : List.of(state.tag());
    return state
        .value()
        .map(value -> show(state.revision(), state.timestamp(), tags, value))
        .orElse(new DisplayedEntry(state.revision(), state.timestamp(), "", tags, "(deleted)"));
  }

  private static DisplayedEntry show(
      long number, long timeMs, List<String> tags, SerializedPayload payload) {
    return new DisplayedEntry(
        number, timeMs, payload.manifest(), tags, StoredValueFormatter.of(payload.bytes()));
  }
}
