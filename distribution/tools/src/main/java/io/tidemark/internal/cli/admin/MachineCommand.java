package io.tidemark.internal.cli.admin;

import static io.tidemark.internal.cli.admin.DashboardApiClient.urlEncode;

import com.fasterxml.jackson.databind.JsonNode;
import io.tidemark.internal.text.EscapingPrinter;
import io.tidemark.machines.internal.core.MachineTypeDescription;
import io.tidemark.machines.internal.core.ParkedWorkPage;
import io.tidemark.machines.internal.core.model.MachineView;
import io.tidemark.management.internal.status.QuantityFormatter;
import java.io.IOException;
import java.util.concurrent.Callable;
import java.util.function.Consumer;
import java.util.stream.Stream;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/**
 * Implements {@code tidemark machine}, with which operators inspect and repair replicated state
 * machines through a node's HTTP management port.
 *
 * <p>It shows a state machine's state and history, and sends commands that the application allows
 * operators to send. It also lists, retries or discards parked work, that is, timers, messages and
 * external calls that have failed and are kept until they succeed or are discarded.
 */
@Command(
    name = "machine",
    description = {
      "Shows a state machine's state, what it is waiting for, and its timeline. Without an ID, it lists the type's parked work.",
      "To retry, discard or send a command, the node must allow changes (node --http-allow-changes). If the dashboard has a password, put it into the variable TIDEMARK_PASSWORD."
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
      description = "Starts the next attempt of this parked work now. Can be repeated.")
  private String[] keysToRetry = {};

  @Option(
      names = "--discard",
      paramLabel = "KEY",
      description =
          "Removes this parked work for good, and runs its onFailure handler. Can be repeated.")
  private String[] keysToDiscard = {};

  @Option(
      names = "--discard-messages-to",
      paramLabel = "RECEIVER",
      description =
          "Removes the pending messages of all state machines to a type that does not exist.")
  private String receiverType = "";

  @Option(
      names = "--cause",
      paramLabel = "CAUSE",
      description = "Selects the parked work with this cause. 'tidemark status' prints the causes.")
  private String cause = "";

  @Option(names = "--retry-all", description = "Retries all work that --cause selects.")
  private boolean retryAll;

  @Option(names = "--discard-all", description = "Discards all work that --cause selects.")
  private boolean discardAll;

  @Option(names = "--describe", description = "Prints the type's lists and operator commands.")
  private boolean describe;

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
      names = "--send",
      paramLabel = "COMMAND",
      description =
          "Sends a command that the type has declared for operators, and prints the reply.")
  private String command = "";

  @Option(
      names = "--body",
      paramLabel = "JSON",
      description = "The fields of the command for --send. The default is {}.")
  private String body = "";

  @Option(
      names = "--from",
      paramLabel = "CURSOR",
      description = "Shows the next page, from the cursor that the previous page printed.")
  private String fromCursor = "";

  @Option(
      names = "--json",
      description = "Prints one line of JSON; for parked work or a list, one line for each item.")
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
    } else if (retryAll || discardAll) {
      long changedItems = retryOrDiscardAll();
      return changedItems > 0 ? 0 : 1;
    } else if (!receiverType.isEmpty()) {
      JsonNode count =
          api.requestField(
              "DELETE", pathTo("parked") + "&to=" + urlEncode(receiverType), "discarded");
      EscapingPrinter.out()
          .printf("Discarded %s messages to type '%s'%n", count.asLong(), receiverType);
    } else if (!command.isEmpty()) {
      String query = "&command=%s&json=%s".formatted(urlEncode(command), urlEncode(body));
      JsonNode response = api.request("PUT", pathTo("command") + query, "reply");
      EscapingPrinter.out()
          .println(json ? response.toString() : "Reply: " + response.get("reply").asText());
    } else if (describe) {
      showType();
    } else if (!listName.isEmpty()) {
      showList();
    } else if (id.isEmpty()) {
      showParked();
    } else {
      showMachine();
    }
    return 0;
  }

  /**
   * Rejects conflicting or incomplete options. Silently ignoring one could discard more work than
   * the operator intended.
   */
  private void checkOptions(boolean changesKeys) {
    long machineActions = countTrue(changesKeys, !command.isEmpty());
    long typeActions =
        countTrue(!cause.isEmpty(), !receiverType.isEmpty(), !listName.isEmpty(), describe);
    require(
        machineActions + typeActions <= 1 && !(retryAll && discardAll),
        "These options cannot be combined; choose one action");
    require(
        machineActions == 0 || !id.isEmpty(),
        "--retry, --discard and --send need the state machine's ID");
    require(
        typeActions == 0 || id.isEmpty(),
        "--cause, --list, --describe and --discard-messages-to concern the whole type; give no ID");
    require(
        !(retryAll || discardAll) || !cause.isEmpty(),
        "--retry-all and --discard-all need --cause");
    require(prefix.isEmpty() || !listName.isEmpty(), "--prefix needs --list");
    require(body.isEmpty() || !command.isEmpty(), "--body needs --send");
  }

  private static long countTrue(Boolean... conditions) {
    return Stream.of(conditions).filter(it -> it).count();
  }

  /** Fails the command with a usage error unless the condition holds. */
  private void require(boolean condition, String message) {
    if (!condition) {
      throw new CommandLine.ParameterException(spec.commandLine(), message);
    }
  }

  /**
   * Retries or discards all parked work with the selected cause, page by page, and returns the
   * number of affected items.
   */
  private long retryOrDiscardAll() throws IOException {
    long changed = 0;
    String cursor = fromCursor;
    try {
      do {
        JsonNode page = api.request(retryAll ? "PUT" : "DELETE", parkedPath(cursor), "changed");
        changed += page.get("changed").asLong();
        cursor = page.get("next").asText();
      } while (!cursor.isEmpty());
    } finally {
      // Print the count even after a failure, because the earlier pages have already been changed.
      EscapingPrinter.out()
          .printf(
              "%s %s with cause %s%n",
              retryAll ? "Retried" : "Discarded", QuantityFormatter.count(changed, "item"), cause);
    }
    return changed;
  }

  private void showType() throws IOException {
    JsonNode response = api.request("GET", pathTo("type"), "lists");
    print(
        response,
        MachineTypeDescription.class,
        description -> {
          EscapingPrinter.out()
              .println(
                  "Lists: "
                      + (description.lists().isEmpty()
                          ? "none"
                          : String.join(", ", description.lists())));
          EscapingPrinter.out()
              .println("Operator commands:" + (description.commands().isEmpty() ? " none" : ""));
          description
              .commands()
              .forEach(
                  (name, template) -> EscapingPrinter.out().printf("  %s %s%n", name, template));
        });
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
    JsonNode page = api.request("GET", parkedPath(fromCursor), "parked");
    for (JsonNode item : page.get("parked")) {
      print(item, ParkedWorkPage.Item.class, MachineViewPrinter::printParked);
    }
    EscapingPrinter.err()
        .printf("Parked work of type '%s': %s listed%n", type, page.get("parked").size());
    printCursor(page.get("next"));
  }

  private void showMachine() throws IOException {
    JsonNode machine =
        api.requestField("GET", pathTo("machine") + "&from=" + urlEncode(fromCursor), "machine");
    print(machine, MachineView.class, MachineViewPrinter::printMachine);
    printCursor(machine.at("/timeline/older"));
  }

  /**
   * Prints a value as it is for {@code --json}, and otherwise deserializes it and prints it as
   * text.
   */
  private <T> void print(JsonNode value, Class<T> valueClass, Consumer<T> textPrinter)
      throws IOException {
    if (json) {
      EscapingPrinter.out().println(value);
    } else {
      textPrinter.accept(DashboardApiClient.convert(value, valueClass));
    }
  }

  /**
   * Prints the option for the next page. The cursor is quoted to prevent shell injection, because a
   * list's cursor is a state machine ID that a client has chosen.
   */
  private static void printCursor(JsonNode next) {
    if (!next.asText().isEmpty()) {
      EscapingPrinter.err()
          .printf("For the next page, add --from='%s'%n", next.asText().replace("'", "'\"'\"'"));
    }
  }

  private String parkedPath(String cursor) {
    return pathTo("parked") + "&cause=" + urlEncode(cause) + "&from=" + urlEncode(cursor);
  }

  /** Returns the path of an API endpoint, with the state machine's type and ID as its query. */
  private String pathTo(String endpoint) {
    return "%s?type=%s&id=%s".formatted(endpoint, urlEncode(type), urlEncode(id));
  }

  /**
   * Retries or discards the parked work with these keys, and returns how many keys were not found.
   */
  private int retryOrDiscard(String method, String[] keys, String verb) throws IOException {
    int missing = 0;
    for (String key : keys) {
      if (api.requestField(method, pathTo("parked") + "&key=" + urlEncode(key), "found")
          .asBoolean()) {
        EscapingPrinter.out().printf("%s '%s' of state machine '%s'%n", verb, key, id);
      } else {
        EscapingPrinter.err()
            .printf("State machine '%s' has no parked work with the key '%s'%n", id, key);
        missing++;
      }
    }
    return missing;
  }
}
