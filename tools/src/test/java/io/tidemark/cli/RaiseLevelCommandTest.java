package io.tidemark.cli;

import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.cluster.internal.FreePorts;
import java.io.IOException;
import org.junit.jupiter.api.Test;
import picocli.CommandLine;

class RaiseLevelCommandTest {
  @Test
  void a_refused_connection_names_the_address_and_the_management_port() {
    String at = "127.0.0.1:" + FreePorts.find(1).get(0);
    RaiseLevelCommand command = CommandLine.populateCommand(new RaiseLevelCommand(), "--at", at);

    String printed = FailureText.of(assertThrows(IOException.class, command::call));

    assertTrue(printed.startsWith("no answer from " + at + ": "), printed);
    assertTrue(printed.contains("management port"), printed);
  }
}
