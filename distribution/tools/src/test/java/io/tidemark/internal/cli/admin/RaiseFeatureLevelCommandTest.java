package io.tidemark.internal.cli.admin;

import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.cluster.internal.FreePorts;
import io.tidemark.internal.cli.console.FailureFormatter;
import java.io.IOException;
import org.junit.jupiter.api.Test;
import picocli.CommandLine;

class RaiseFeatureLevelCommandTest {
  @Test
  void the_error_for_a_refused_connection_names_the_address_and_mentions_the_management_port() {
    String at = "127.0.0.1:" + FreePorts.find(1).get(0);
    RaiseFeatureLevelCommand command =
        CommandLine.populateCommand(new RaiseFeatureLevelCommand(), "--at", at);

    String printed = FailureFormatter.format(assertThrows(IOException.class, command::call));

    assertTrue(printed.startsWith("no answer from " + at + ": "), printed);
    assertTrue(printed.contains("management port"), printed);
  }
}
