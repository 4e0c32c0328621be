package io.tidemark.internal.cli.admin;

import static io.tidemark.internal.cli.admin.DashboardApiClient.urlEncode;

import com.fasterxml.jackson.databind.JsonNode;
import io.tidemark.internal.text.EscapingPrinter;
import io.tidemark.machines.internal.core.model.ParkedWorkEntry;
import io.tidemark.management.internal.status.QuantityFormatter;
import java.io.IOException;
import java.util.concurrent.Callable;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/**
 * Implements {@code tidemark machine}, with which operators inspect replicated state machines
 * through a node's HTTP management port.
 *
 * <p>It shows a state machine's current state, and the IDs in a type's lists. It also lists,
 * retries or discards parked timers, that is, timers whose command has failed and which are kept
 * until they succeed or are discarded.
 */
@Command(
    name = "machine",
    description = {
      "Shows a state machine's current state and its parked (failed) timers. Without an ID, it lists up to 1,000 parked timers of the type.",
      "To retry or discard a timer, the node must allow changes (node --http-allow-changes). If the dashboard has a password, put it into the variable TIDEMARK_PASSWORD."
    })
public final class MachineCommand implements Callable<Integer> {
  @CommandLine.Spec private CommandLine.Model.CommandSpec spec;
  @CommandLine.Mixin private DashboardApiClient api;

  @Parameters(index = "0", paramLabel = "TYPE", description = "The name of the type.")
  private String type;

  @Parameters(
      index = "1",
      arity = "0..1",
      paramLabel = "ID",
      description = "The state machine's ID.")
  private String id = "";

  @Option(
      names = "--retry",
      paramLabel = "KEY",
      description = "Starts the next attempt of this parked timer now. Can be repeated.")
  private String[] keysToRetry = {};

  @Option(
      names = "--discard",
      paramLabel = "KEY",
      description = "Removes this parked timer for good. Can be repeated.")
  private String[] keysToDiscard = {};

  @Option(
      names = "--list",
      paramLabel = "NAME",
      description = "Prints a page of the IDs in a list that the type has declared.")
  private String listName = "";

  @Option(
      names = "--prefix",
      paramLabel = "TEXT",
      description = "Restricts --list to the IDs that start with this text.")
  private String prefix = "";

  @Option(
      names = "--from",
      paramLabel = "CURSOR",
      description =
          "Shows the next page of --list or of the parked timers, from the cursor that the previous page printed.")
  private String fromCursor = "";

  @Option(
      names = "--json",
      description =
          "Prints one line of JSON; for a type's parked timers or a list, one line for each item.")
  private boolean json;

  @Override
  public Integer call() throws IOException {
    boolean changesKeys = keysToRetry.length + keysToDiscard.length > 0;
    checkOptions(changesKeys);
    if (changesKeys) {
      int missingKeys =
          retryOrDiscard("PUT", keysToRetry, "Retrying")
              + retryOrDiscard("DELETE", keysToDiscard, "Discarded");
      return missingKeys == 0 ? 0 : 1;
    } else if (!listName.isEmpty()) {
      showList();
    } else if (id.isEmpty()) {
      showParked();
    } else {
      showMachine();
    }
    return 0;
  }

  /** Rejects conflicting or incomplete options, so that none is silently ignored. */
  private void checkOptions(boolean changesKeys) {
    require(!changesKeys || !id.isEmpty(), "--retry and --discard need the state machine's ID");
    require(listName.isEmpty() || id.isEmpty(), "--list concerns the whole type; give no ID");
    require(prefix.isEmpty() || !listName.isEmpty(), "--prefix needs --list");
    require(fromCursor.isEmpty() || id.isEmpty(), "--from concerns the whole type; give no ID");
  }

  /** Fails the command with a usage error unless the condition holds. */
  private void require(boolean condition, String message) {
    if (!condition) {
      throw new CommandLine.ParameterException(spec.commandLine(), message);
    }
  }

  private void showList() throws IOException {
    String query =
        "&list=%s&prefix=%s&from=%s"
            .formatted(urlEncode(listName), urlEncode(prefix), urlEncode(fromCursor));
    JsonNode page = api.request("GET", pathTo("list") + query, "ids");
    page.get("ids")
        .forEach(it -> EscapingPrinter.out().println(json ? it.toString() : it.asText()));
    printCursor(page.get("next"));
  }

  private void showParked() throws IOException {
    JsonNode page =
        api.request("GET", pathTo("parked") + "&from=" + urlEncode(fromCursor), "parked");
    JsonNode timers = page.get("parked");
    for (JsonNode timer : timers) {
      EscapingPrinter.out().println(json ? timer.toString() : formatTimer(timer));
    }
    EscapingPrinter.err()
        .printf(
            "Listed %s of type '%s'. %s%n",
            QuantityFormatter.count(timers.size(), "parked timer"),
            type,
            page.path("total").isNumber()
                ? "The type has %s in all.".formatted(page.get("total"))
                : "Their total is unknown.");
    if (!page.path("unavailable").isEmpty()) {
      EscapingPrinter.err()
          .printf(
              "The list is incomplete, because the partitions %s do not answer.%n",
              page.get("unavailable"));
    }
    printCursor(page.path("next"));
  }

  private void showMachine() throws IOException {
    JsonNode machine = api.request("GET", pathTo("machine"), "state");
    if (json) {
      EscapingPrinter.out().println(machine);
      return;
    }
    String state = machine.get("stateType").asText() + " " + machine.get("state").asText();
    EscapingPrinter.out().println("State: " + state.strip());
    if (!machine.get("parked").isEmpty()) {
      EscapingPrinter.out().println("Parked timers:");
    }
    for (JsonNode timer : machine.get("parked")) {
      EscapingPrinter.out().println("  " + formatTimer(timer));
    }
    if (machine.get("mayHaveMoreParked").asBoolean()) {
      EscapingPrinter.out()
          .println(
              "The partition has more parked timers than its leader lists. If some are this state machine's, this command shows them after their next attempt.");
    }
  }

  /** Formats a parked timer as one line: the state machine's ID, key, command and last failure. */
  private static String formatTimer(JsonNode json) throws IOException {
    ParkedWorkEntry timer = DashboardApiClient.convert(json, ParkedWorkEntry.class);
    return "%s  %s  %s  attempt %s: %s"
        .formatted(timer.id(), timer.key(), timer.command(), timer.attempts(), timer.reason());
  }

  /**
   * Prints the option for the next page. The cursor is quoted to prevent shell injection, because a
   * list's cursor is a state machine ID that a client has chosen.
   */
  private static void printCursor(JsonNode next) {
    if (!next.asText("").isEmpty()) {
      EscapingPrinter.err()
          .printf("For the next page, add --from='%s'%n", next.asText().replace("'", "'\"'\"'"));
    }
  }

  /** Returns the path of an API endpoint, with the state machine's type and ID as its query. */
  private String pathTo(String endpoint) {
    return "%s?type=%s&id=%s".formatted(endpoint, urlEncode(type), urlEncode(id));
  }

  /**
   * Retries or discards the parked timers with these keys, and returns how many keys were not
   * found.
   */
  private int retryOrDiscard(String method, String[] keys, String verb) throws IOException {
    int missing = 0;
    for (String key : keys) {
      if (api.requestField(method, pathTo("parked") + "&key=" + urlEncode(key), "found")
          .asBoolean()) {
        EscapingPrinter.out().printf("%s '%s' of state machine '%s'%n", verb, key, id);
      } else {
        EscapingPrinter.err()
            .printf("State machine '%s' has no parked timer with the key '%s'%n", id, key);
        missing++;
      }
    }
    return missing;
  }
}
