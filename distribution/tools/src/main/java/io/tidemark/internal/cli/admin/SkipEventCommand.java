package io.tidemark.internal.cli.admin;

import io.tidemark.internal.protocol.TopicName;
import io.tidemark.internal.text.EscapingPrinter;
import java.io.IOException;
import java.util.concurrent.Callable;
import picocli.CommandLine;
import picocli.CommandLine.Command;

/**
 * Implements {@code tidemark skip-event}. Outboxes process stored events in order, so an event that
 * always fails blocks those behind it. With this command, an operator tells one outbox to skip that
 * event at its next retry.
 */
@Command(
    name = "skip-event",
    description = {
      "Lets an outbox skip the event at which it fails. 'status' names the event.",
      "The node must allow changes (node --http-allow-changes). If the dashboard has a password, put it into the variable TIDEMARK_PASSWORD."
    })
public final class SkipEventCommand implements Callable<Integer> {
  @CommandLine.Mixin private DashboardApiClient api;

  @CommandLine.Option(
      names = "--topic",
      paramLabel = "TOPIC",
      description =
          "The topic of the journal or of the state machines (default: ${DEFAULT-VALUE}).")
  private String topic = TopicName.JOURNAL;

  @CommandLine.Parameters(index = "0", paramLabel = "READER", description = "outbox/NAME.")
  private String reader;

  @CommandLine.Parameters(
      index = "1",
      paramLabel = "ID",
      description = "The persistence ID, or the state machine's ID.")
  private String id;

  @CommandLine.Parameters(index = "2", paramLabel = "N", description = "The sequence number.")
  private long sequenceNumber;

  @Override
  public Integer call() throws IOException {
    String pathAndQuery =
        "skip?topic=%s&reader=%s&id=%s&number=%s"
            .formatted(
                DashboardApiClient.urlEncode(topic),
                DashboardApiClient.urlEncode(reader),
                DashboardApiClient.urlEncode(id),
                sequenceNumber);
    api.requestField("PUT", pathAndQuery, "skipped");
    EscapingPrinter.out()
        .printf("%s skips event %s of %s at its next retry%n", reader, sequenceNumber, id);
    return 0;
  }
}
