package io.tidemark.management.internal.http;

import akka.actor.typed.ActorSystem;
import io.tidemark.common.Acl.Operation;
import io.tidemark.internal.protocol.MachineOperation;
import io.tidemark.internal.protocol.TopicName;
import io.tidemark.machines.Machines;
import io.tidemark.machines.internal.core.ParkedWorkPage;
import io.tidemark.machines.internal.core.model.MachineCall;
import io.tidemark.machines.internal.core.model.Payload;
import io.tidemark.recipes.Locks;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The HTTP endpoints that list, retry and discard <em>parked work</em>: the timers, external calls
 * and messages of state machines that have failed and are kept for a later retry. An operator can
 * act on one item, or on all items that failed for the same cause.
 *
 * <p>One failure, such as an outage of a payment API, can park many thousands of items, so each
 * request handles one page and returns a cursor, and the dashboard or the command line repeats the
 * request until the cursor is empty. Each item is changed by its own command, which the leader
 * ignores if the item has since succeeded or failed for another reason.
 */
final class ParkedWorkRoutes {
  /** A page continues in the next partition until it has this many items. */
  private static final int MIN_PAGE_ITEMS = 25;

  /**
   * The format of a cursor: a partition, optionally followed by the start and the end of the range
   * that remains to be read in it.
   */
  private static final Pattern CURSOR = Pattern.compile("(\\d{1,4})(?:_(\\d{1,18})_(\\d{1,18}))?");

  /**
   * One page of parked work.
   *
   * @param next the parameter {@code from} for the next page; empty on the last page
   */
  record Page(List<ParkedWorkPage.Item> parked, String next) {}

  private final ApiRequest request;
  private final MachineTypeClient client;

  /** The ID of the failure cause that selects the items, or an empty string for any cause. */
  private final String causeId;

  private ParkedWorkRoutes(ApiRequest request, Operation operation) {
    this.request = request;
    this.client = MachineTypeClient.authorize(request, operation);
    this.causeId = request.parameter("cause");
    if (!causeId.matches("([0-9a-f]{12})?")) {
      throw request.invalidParameter("cause", "the ID of a cause, as 'tidemark status' prints it");
    }
  }

  /** Returns a page of a state machine type's parked work, optionally only for one cause. */
  static CompletionStage<?> list(ApiRequest request) {
    return new ParkedWorkRoutes(request, Operation.READ).readPage();
  }

  /** Retries one parked item, or a page of the items with a given cause. */
  static CompletionStage<?> retry(ApiRequest request, ActorSystem<?> system) {
    return new ParkedWorkRoutes(request, Operation.WRITE)
        .retryOrDiscard(MachineOperation.RETRY_TIMER, system);
  }

  /**
   * Discards one parked item, or a page of the items with a given cause. With the parameter {@code
   * to}, it discards the messages to that state machine type instead.
   */
  static CompletionStage<?> discard(ApiRequest request, ActorSystem<?> system) {
    ParkedWorkRoutes authorized = new ParkedWorkRoutes(request, Operation.WRITE);
    if (request.hasParameter("to")) {
      return Machines.get(system)
          .parkedWork(request.parameter("type"))
          .discardMessagesTo(request.nameParameter("to"))
          .thenApply(it -> Map.of("discarded", it));
    }
    return authorized.retryOrDiscard(MachineOperation.DISCARD_TIMER, system);
  }

  /**
   * Reads the page that starts at the cursor in the parameter {@code from}, or else the first page.
   */
  private CompletionStage<Page> readPage() {
    Matcher cursor = CURSOR.matcher(request.hasParameter("from") ? request.parameter("from") : "0");
    if (!cursor.matches() || Integer.parseInt(cursor.group(1)) >= client.topic().partitions()) {
      throw request.invalidParameter("from", "the cursor that the previous page returned");
    }
    ParkedWorkPage.Request firstRequest;
    if (cursor.group(2) == null) {
      firstRequest = ParkedWorkPage.Request.firstPage(causeId, "");
    } else {
      firstRequest =
          new ParkedWorkPage.Request(
              causeId, "", Long.parseLong(cursor.group(2)), Long.parseLong(cursor.group(3)));
    }
    return fillPage(new ArrayList<>(), Integer.parseInt(cursor.group(1)), firstRequest);
  }

  /**
   * Adds a partition's parked work to {@code items}, and continues with the next partition if this
   * one is exhausted and the page is still short.
   */
  private CompletionStage<Page> fillPage(
      List<ParkedWorkPage.Item> items, int partition, ParkedWorkPage.Request pageRequest) {
    return client
        .read(
            "Reading the parked work of partition " + partition,
            partition,
            pageRequest.toMachineCall())
        .thenApply(ParkedWorkPage::decode)
        .thenCompose(
            page -> {
              items.addAll(page.items());
              String next;
              if (page.next() >= 0) {
                next = partition + "_" + page.next() + "_" + page.until();
              } else if (partition + 1 == client.topic().partitions()) {
                next = "";
              } else if (items.size() >= MIN_PAGE_ITEMS) {
                next = String.valueOf(partition + 1);
              } else {
                return fillPage(
                    items, partition + 1, ParkedWorkPage.Request.firstPage(causeId, ""));
              }
              return CompletableFuture.completedFuture(new Page(items, next));
            });
  }

  /**
   * Retries or discards the item that the request names or, if it names only a cause, a page of the
   * items with that cause.
   */
  private CompletionStage<?> retryOrDiscard(MachineOperation operation, ActorSystem<?> system) {
    if (causeId.isEmpty() || request.hasParameter("id") || request.hasParameter("key")) {
      return retryOrDiscardItem(
              operation, request.nameParameter("id"), request.nameParameter("key"), system)
          .thenApply(it -> Map.of("found", it));
    }
    return readPage()
        .thenCompose(
            page ->
                MachineTypeClient.allOf(
                        page.parked().stream()
                            .filter(it -> !it.machineId().isEmpty())
                            .map(
                                item ->
                                    retryOrDiscardItem(
                                        operation, item.machineId(), item.work().key(), system)))
                    .thenApply(
                        found ->
                            Map.of(
                                "changed",
                                Collections.frequency(found, true),
                                "next",
                                page.next())));
  }

  /** Retries or discards one parked item, and returns whether the leader found it. */
  private CompletionStage<Boolean> retryOrDiscardItem(
      MachineOperation operation, String machineId, String key, ActorSystem<?> system) {
    MachineCall call =
        new MachineCall(operation, machineId, key, new Payload(causeId, Payload.NONE.bytes()));
    boolean restartsJob =
        operation == MachineOperation.RETRY_TIMER
            && client.topic().name().equals(TopicName.JOBS)
            && key.equals("overdue");
    return client
        .sendCommand("Changing the parked work", call)
        .thenApply(reply -> Boolean.valueOf(reply.type()))
        // A scheduled job that is overdue has not failed and still holds its lock. It runs again
        // only if that lock is released.
        .thenCompose(
            isFound -> {
              if (isFound && restartsJob) {
                return Locks.get(system)
                    .forceRelease(TopicName.JOBS_TYPE + "." + machineId)
                    .thenApply(holder -> true);
              }
              return CompletableFuture.completedFuture(isFound);
            });
  }
}
