package io.tidemark.internal.cli.admin;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.fasterxml.jackson.databind.JsonNode;
import io.tidemark.internal.text.EscapingPrinter;
import java.io.IOException;
import java.net.URLEncoder;
import java.time.Instant;
import java.util.concurrent.Callable;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/**
 * Implements {@code tidemark history}, which prints the events and durable state that the
 * replicated journal holds for one persistence ID. It fetches them page by page from a node's HTTP
 * management port.
 */
@Command(
    name = "history",
    description = {
      "Prints the events and the durable state of an entity, as its serializers wrote them.",
      "If the dashboard has a password, put it into the variable TIDEMARK_PASSWORD."
    })
public final class HistoryCommand implements Callable<Integer> {
  @CommandLine.Mixin private DashboardApiClient api;

  @CommandLine.Parameters(
      paramLabel = "ID",
      description = "The persistence ID, such as 'Account|7'.")
  private String persistenceId;

  @Option(names = "--from", paramLabel = "N", description = "The first sequence number.")
  private long fromSequenceNr = 1;

  @Option(names = "--json", description = "Prints one line of JSON for each event.")
  private boolean json;

  @Override
  public Integer call() throws IOException {
    JsonNode page;
    long nextSequenceNr = fromSequenceNr;
    long deletedTo = 0;
    do {
      String pathAndQuery =
          "entity?id=%s&from=%s".formatted(URLEncoder.encode(persistenceId, UTF_8), nextSequenceNr);
      page = api.request("GET", pathAndQuery, "events");
      page.get("events").forEach(entry -> printEntry("", entry));
      nextSequenceNr = page.get("next").asLong();
      deletedTo = Math.max(deletedTo, page.get("deletedTo").asLong());
    } while (nextSequenceNr > 0 && !System.out.checkError());
    if (page.hasNonNull("state")) {
      printEntry("durable state ", page.get("state"));
    }
    EscapingPrinter.err()
        .printf(
            "%s: the highest sequence number is %s%s%n",
            persistenceId,
            page.get("highest").asLong(),
            deletedTo > 0 ? "; events up to %s are deleted".formatted(deletedTo) : "");
    return 0;
  }

  /** Prints an event or a durable state as one line of text or JSON. */
  private void printEntry(String prefix, JsonNode entry) {
    if (json) {
      EscapingPrinter.out().println(entry);
      return;
    }
    // The line is printed with escaping, because an event may contain terminal control characters.
    String line =
        "%s%s  %s  %s %s"
            .formatted(
                prefix,
                entry.get("sequenceNr").asLong(),
                Instant.ofEpochMilli(entry.get("timeMs").asLong()),
                entry.get("type").asText(),
                entry.get("value").asText());
    EscapingPrinter.out().println(line);
  }
}
