package io.tidemark.cli;

import static io.tidemark.cli.DashboardApi.encode;

import com.fasterxml.jackson.databind.JsonNode;
import java.io.IOException;
import java.util.concurrent.Callable;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** Lists, retries and discards the timers whose commands fail. */
@Command(
    name = "timers",
    mixinStandardHelpOptions = true,
    versionProvider = Version.class,
    description = {
      "Lists, retries or discards the parked timers of a type of machine: those whose commands fail.",
      "To retry or discard, the node must allow changes (node --http-changes). If the dashboard has a password, put it into the variable TIDEMARK_PASSWORD."
    })
final class TimersCommand implements Callable<Integer> {
  @CommandLine.Mixin private DashboardApi api;

  @CommandLine.Parameters(paramLabel = "TYPE", description = "The name of the type.")
  private String type;

  @Option(
      names = "--retry",
      arity = "2",
      paramLabel = "MACHINE KEY",
      hideParamSyntax = true,
      description = "Starts this timer's next attempt now. Can be repeated.")
  private String[] retry = {};

  @Option(
      names = "--discard",
      arity = "2",
      paramLabel = "MACHINE KEY",
      hideParamSyntax = true,
      description = "Removes this timer for good: its command never runs. Can be repeated.")
  private String[] discard = {};

  @Option(names = "--json", description = "Lists each timer as one line of JSON.")
  private boolean json;

  @Override
  public Integer call() throws IOException {
    if (retry.length + discard.length == 0) {
      JsonNode timers = fetch("GET", "", "timers");
      timers.forEach(it -> System.out.println(json ? it.toString() : lineOf(it)));
      System.err.printf("Parked timers of type '%s': %d listed%n", type, timers.size());
    }
    return change("PUT", retry, "Retrying") + change("DELETE", discard, "Discarded") == 0 ? 0 : 1;
  }

  /** IDs and reasons may have any characters, also those that control a terminal. */
  private static String lineOf(JsonNode it) {
    return "%s  %s  %s  attempt %d: %s"
        .formatted(
            it.get("machineId").asText(),
            it.get("key").asText(),
            it.get("command").asText(),
            it.get("attempts").asLong(),
            it.get("reason").asText())
        .replaceAll("\\p{Cc}", " ");
  }

  /** Returns how many of the timers were not found. */
  private int change(String method, String[] pairs, String done) throws IOException {
    int missing = 0;
    for (int i = 0; i < pairs.length; i += 2) {
      String query = "&machine=%s&key=%s".formatted(encode(pairs[i]), encode(pairs[i + 1]));
      if (fetch(method, query, "found").asBoolean()) {
        System.out.printf("%s timer '%s' of machine '%s'%n", done, pairs[i + 1], pairs[i]);
      } else {
        System.err.printf("Machine '%s' has no parked timer '%s'%n", pairs[i], pairs[i + 1]);
        missing++;
      }
    }
    return missing;
  }

  private JsonNode fetch(String method, String query, String field) throws IOException {
    return api.call(method, "timers?type=" + encode(type) + query, field);
  }
}
