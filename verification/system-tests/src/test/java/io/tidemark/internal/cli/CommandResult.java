package io.tidemark.internal.cli;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.ByteArrayOutputStream;
import java.io.PrintStream;

/** How a run of the command line has ended. */
public record CommandResult(int exitCode, String output, String error) {

  /** In this process: a JVM for each line would take half a minute together. */
  public static CommandResult of(String... arguments) {
    PrintStream out = System.out;
    PrintStream err = System.err;
    ByteArrayOutputStream output = new ByteArrayOutputStream();
    ByteArrayOutputStream error = new ByteArrayOutputStream();
    System.setOut(new PrintStream(output, true, UTF_8));
    System.setErr(new PrintStream(error, true, UTF_8));
    try {
      int exitCode = Main.execute(arguments);
      return new CommandResult(exitCode, output.toString(UTF_8), error.toString(UTF_8));
    } finally {
      System.setOut(out);
      System.setErr(err);
    }
  }
}
