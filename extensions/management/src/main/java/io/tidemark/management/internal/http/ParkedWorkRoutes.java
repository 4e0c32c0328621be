package io.tidemark.management.internal.http;

import akka.actor.typed.ActorSystem;
import io.tidemark.common.Acl.Operation;
import io.tidemark.internal.protocol.MachineOperation;
import io.tidemark.internal.protocol.TopicName;
import io.tidemark.machine.Machines;
import io.tidemark.machine.internal.core.ParkedWorkPage;
import io.tidemark.machine.internal.core.model.MachineCall;
import io.tidemark.machine.internal.core.model.Payload;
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

  private static final Pattern CURSOR = Pattern.compile("(\\d{1,4})(?:_(\\d{1,18})_(\\d{1,18}))?");

  /**
   * @param next the parameter {@code from} for the next page; empty on the last page
   */
  record Page(List<ParkedWorkPage.Item> parked, String next) {}

  private final ApiRequest request;
  private final MachineTypeClient type;
  private final String cause;

  private ParkedWorkRoutes(ApiRequest request, Operation operation) {
    this.request = request;
    this.type = MachineTypeClient.authorize(request, operation);
    this.cause = request.text("cause");
    if (!cause.matches("([0-9a-f]{12})?")) {
      throw request.wrong("cause", "the ID of a cause, as 'tidemark status' prints it");
    }
  }

  static CompletionStage<?> list(ApiRequest request) {
    return new ParkedWorkRoutes(request, Operation.READ).readPage();
  }

  static CompletionStage<?> retry(ApiRequest request, ActorSystem<?> system) {
    return new ParkedWorkRoutes(request, Operation.WRITE)
        .change(MachineOperation.RETRY_TIMER, system);
  }

  static CompletionStage<?> discard(ApiRequest request, ActorSystem<?> system) {
    ParkedWorkRoutes authorized = new ParkedWorkRoutes(request, Operation.WRITE);
    if (request.has("to")) {
      return Machines.get(system)
          .parkedWork(request.text("type"))
          .discardMessagesTo(request.name("to"))
          .thenApply(it -> Map.of("discarded", it));
    }
    return authorized.change(MachineOperation.DISCARD_TIMER, system);
  }

  private CompletionStage<Page> readPage() {
    Matcher from = CURSOR.matcher(request.has("from") ? request.text("from") : "0");
    if (!from.matches() || Integer.parseInt(from.group(1)) >= type.topic.partitions()) {
      throw request.wrong("from", "the cursor that the previous page returned");
    }
    ParkedWorkPage.Request first =
        from.group(2) == null
            ? ParkedWorkPage.Request.first(cause, "")
            : new ParkedWorkPage.Request(
                cause, "", Long.parseLong(from.group(2)), Long.parseLong(from.group(3)));
    return fill(new ArrayList<>(), Integer.parseInt(from.group(1)), first);
  }

  private CompletionStage<Page> fill(
      List<ParkedWorkPage.Item> items, int partition, ParkedWorkPage.Request asked) {
    return type.read("Reading the parked work of partition " + partition, partition, asked.call())
        .thenApply(ParkedWorkPage::decode)
        .thenCompose(
            page -> {
              items.addAll(page.items());
              String next;
              if (page.next() >= 0) {
                next = partition + "_" + page.next() + "_" + page.until();
              } else if (partition + 1 == type.topic.partitions()) {
                next = "";
              } else if (items.size() >= MIN_PAGE_ITEMS) {
                next = String.valueOf(partition + 1);
              } else {
                return fill(items, partition + 1, ParkedWorkPage.Request.first(cause, ""));
              }
              return CompletableFuture.completedFuture(new Page(items, next));
            });
  }

  private CompletionStage<?> change(MachineOperation operation, ActorSystem<?> system) {
    if (cause.isEmpty() || request.has("id") || request.has("key")) {
      return changeItem(operation, request.name("id"), request.name("key"), system)
          .thenApply(it -> Map.of("found", it));
    }
    return readPage()
        .thenCompose(
            page ->
                MachineTypeClient.all(
                        page.parked().stream()
                            .filter(it -> !it.machineId().isEmpty())
                            .map(
                                item ->
                                    changeItem(
                                        operation, item.machineId(), item.work().key(), system)))
                    .thenApply(
                        found ->
                            Map.of(
                                "changed",
                                Collections.frequency(found, true),
                                "next",
                                page.next())));
  }

  private CompletionStage<Boolean> changeItem(
      MachineOperation operation, String id, String key, ActorSystem<?> system) {
    MachineCall call =
        new MachineCall(operation, id, key, new Payload(cause, Payload.NONE.bytes()));
    boolean restartsJob =
        operation == MachineOperation.RETRY_TIMER
            && type.topic.name().equals(TopicName.JOBS)
            && key.equals("overdue");
    return type.change("Changing the parked work", call)
        .thenApply(reply -> Boolean.valueOf(reply.type()))
        // A scheduled job that is overdue has not failed and still holds its lock. It runs again
        // only if that lock is released.
        .thenCompose(
            isFound ->
                isFound && restartsJob
                    ? Locks.get(system)
                        .forceRelease(TopicName.JOBS_TYPE + "." + id)
                        .thenApply(holder -> true)
                    : CompletableFuture.completedFuture(isFound));
  }
}
