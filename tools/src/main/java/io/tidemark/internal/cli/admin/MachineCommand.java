package io.tidemark.internal.cli.admin;

import static io.tidemark.internal.cli.admin.DashboardApiClient.encode;

import com.fasterxml.jackson.databind.DeserializationFeature;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.tidemark.internal.cli.console.VersionProvider;
import io.tidemark.internal.text.EscapingPrinter;
import io.tidemark.machine.internal.core.model.MachineView;
import java.io.IOException;
import java.time.Instant;
import java.util.concurrent.Callable;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** Shows a state machine, and retries or discards its parked work. */
@Command(
    name = "machine",
    mixinStandardHelpOptions = true,
    versionProvider = VersionProvider.class,
    description = {
      "Shows a state machine: its state, timers, calls, messages and events. Without an ID, it lists the type's parked work.",
      "To retry or discard, the node must allow changes (node --http-allow-changes). If the dashboard has a password, put it into the variable TIDEMARK_PASSWORD."
    })
public final class MachineCommand implements Callable<Integer> {
  @CommandLine.Spec private CommandLine.Model.CommandSpec spec;
  @CommandLine.Mixin private DashboardApiClient api;

  @Parameters(index = "0", paramLabel = "TYPE", description = "The name of the type.")
  private String type;

  @Parameters(index = "1", arity = "0..1", paramLabel = "ID", description = "The machine's ID.")
  private String id = "";

  @Option(
      names = "--retry",
      paramLabel = "KEY",
      description = "Starts the next attempt of this parked work now. Can be repeated.")
  private String[] retry = {};

  @Option(
      names = "--discard",
      paramLabel = "KEY",
      description = "Removes this parked work for good, without a result. Can be repeated.")
  private String[] discard = {};

  @Option(
      names = "--discard-messages-to",
      paramLabel = "RECEIVER",
      description = "Removes the pending messages of all machines to a type that does not exist.")
  private String receiver = "";

  @Option(
      names = "--from",
      paramLabel = "OFFSET",
      description = "Shows older events, from the offset that the last page named.")
  private String from = "";

  @Option(
      names = "--json",
      description = "Prints one line of JSON; without an ID, one for each item.")
  private boolean json;

  @Override
  public Integer call() throws IOException {
    if (!receiver.isEmpty()) {
      return discardMessages();
    }
    if (retry.length + discard.length > 0) {
      if (id.isEmpty()) {
        throw new CommandLine.ParameterException(
            spec.commandLine(), "--retry and --discard need the machine's ID");
      }
      return change("PUT", retry, "Retrying") + change("DELETE", discard, "Discarded") == 0 ? 0 : 1;
    }
    if (id.isEmpty()) {
      JsonNode parked = api.call("GET", path("parked"), "parked");
      parked.forEach(json ? EscapingPrinter.out()::println : MachineCommand::printParked);
      EscapingPrinter.err().printf("Parked work of type '%s': %s listed%n", type, parked.size());
      return 0;
    }
    JsonNode machine = api.call("GET", path("machine") + "&from=" + encode(from), "machine");
    if (json) {
      EscapingPrinter.out().println(machine);
    } else {
      printMachine(
          new ObjectMapper()
              .disable(DeserializationFeature.FAIL_ON_UNKNOWN_PROPERTIES)
              .treeToValue(machine, MachineView.class));
    }
    return 0;
  }

  private int discardMessages() throws IOException {
    if (!id.isEmpty() || retry.length + discard.length > 0) {
      throw new CommandLine.ParameterException(
          spec.commandLine(), "--discard-messages-to concerns all machines; give no ID and no key");
    }
    JsonNode count = api.call("DELETE", path("parked") + "&to=" + encode(receiver), "discarded");
    EscapingPrinter.out().printf("Discarded %s messages to type '%s'%n", count.asLong(), receiver);
    return 0;
  }

  private String path(String name) {
    return "%s?type=%s&id=%s".formatted(name, encode(type), encode(id));
  }

  /** Returns how many of the keys were not found. */
  private int change(String method, String[] keys, String done) throws IOException {
    int missing = 0;
    for (String key : keys) {
      if (api.call(method, path("parked") + "&key=" + encode(key), "found").asBoolean()) {
        EscapingPrinter.out().printf("%s '%s' of machine '%s'%n", done, key, id);
      } else {
        EscapingPrinter.err()
            .printf("Machine '%s' has no parked work with the key '%s'%n", id, key);
        missing++;
      }
    }
    return missing;
  }

  private static void printParked(JsonNode it) {
    print(
        "%s  %s  %s  attempt %s: %s"
            .formatted(
                it.get("machineId").asText(),
                it.get("key").asText(),
                it.get("command").asText(),
                it.get("attempts").asLong(),
                it.get("reason").asText()));
  }

  private static void printMachine(MachineView it) {
    print(
        it.problem().isEmpty()
            ? "State: " + (it.stateType() + " " + it.state()).strip()
            : "The state is not shown: " + it.problem());
    EscapingPrinter.out()
        .printf("%nTimers, calls and messages:%s%n", it.work().isEmpty() ? " none" : "");
    it.work().forEach(MachineCommand::printWork);
    if (it.hasMoreWork()) {
      print("  and more");
    }
    EscapingPrinter.out()
        .printf("%nEvents in the log, newest first:%s%n", it.events().isEmpty() ? " none" : "");
    for (MachineView.Event event : it.events()) {
      print(
          "  %s  %s  %s %s"
              .formatted(
                  event.number(),
                  Instant.ofEpochMilli(event.timeMs()),
                  event.type(),
                  event.value()));
    }
    if (it.older() >= 0) {
      print("  for older ones, add --from " + it.older());
    }
  }

  private static void printWork(MachineView.Work it) {
    MachineView.Progress progress = it.progress();
    String other = it.otherId().isEmpty() ? "" : " %s '%s'".formatted(it.otherType(), it.otherId());
    print("  %s%s: %s %s".formatted(it.name(), other, it.type(), it.value()));
    String status =
        progress.attempts() == 0
            ? "pending"
            : "PARKED after attempt %s, key '%s'".formatted(progress.attempts(), it.key());
    print(
        "    "
            + status
            + time(", stored ", progress.sinceMs())
            + time(", runs ", progress.dueMs()));
    progress.reason().lines().forEach(line -> print("    " + line));
    progress.trace().lines().forEach(line -> print("      " + line));
  }

  private static String time(String label, long ms) {
    return ms < 0 ? "" : label + Instant.ofEpochMilli(ms);
  }

  /** IDs, values and reasons may have any characters, also those that control a terminal. */
  private static void print(String line) {
    EscapingPrinter.out().println(line);
  }
}
