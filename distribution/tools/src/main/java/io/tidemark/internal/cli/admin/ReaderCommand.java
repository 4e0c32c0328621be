package io.tidemark.internal.cli.admin;

import io.tidemark.internal.protocol.TopicName;
import io.tidemark.internal.text.EscapingPrinter;
import java.io.IOException;
import java.util.concurrent.Callable;
import picocli.CommandLine;
import picocli.CommandLine.Command;

/**
 * Implements {@code tidemark reader}. Compaction waits for every outbox and projection that has
 * ever run. With this command, an operator retires one that is no longer needed, or resumes one for
 * which compaction has stopped waiting.
 */
@Command(
    name = "reader",
    description = {
      "Retires an outbox or a projection for good, or resumes one that has fallen too far behind, without the events that compaction has removed.",
      "The node must allow changes (node --http-allow-changes). If the dashboard has a password, put it into the variable TIDEMARK_PASSWORD."
    })
public final class ReaderCommand implements Callable<Integer> {
  @CommandLine.Spec private CommandLine.Model.CommandSpec spec;
  @CommandLine.Mixin private DashboardApiClient api;

  @CommandLine.Option(
      names = "--topic",
      paramLabel = "TOPIC",
      description =
          "The journal or state machine topic that an outbox reads (default: ${DEFAULT-VALUE}).")
  private String topic = TopicName.JOURNAL;

  @CommandLine.Parameters(index = "0", paramLabel = "ACTION", description = "retire or resume.")
  private String action;

  @CommandLine.Parameters(
      index = "1",
      paramLabel = "READER",
      description = "outbox/NAME or projection/NAME.")
  private String reader;

  @Override
  public Integer call() throws IOException {
    String method =
        switch (action) {
          case "retire" -> "DELETE";
          case "resume" -> "PUT";
          default ->
              throw new CommandLine.ParameterException(
                  spec.commandLine(), "ACTION must be retire or resume, but is " + action);
        };
    String pathAndQuery =
        "reader?topic=%s&reader=%s"
            .formatted(DashboardApiClient.urlEncode(topic), DashboardApiClient.urlEncode(reader));
    api.requestField(method, pathAndQuery, "status");
    EscapingPrinter.out().printf("%s is %sd%n", reader, action);
    return 0;
  }
}
