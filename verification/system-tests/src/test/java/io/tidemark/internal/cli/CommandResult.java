package io.tidemark.internal.cli;

import static java.nio.charset.StandardCharsets.UTF_8;

import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.Appender;
import java.io.ByteArrayOutputStream;
import java.io.PrintStream;
import org.slf4j.LoggerFactory;

/** How a run of the command line has ended. */
public record CommandResult(int exitCode, String output, String error) {

  /** In this process: a JVM for each line would take half a minute together. */
  public static CommandResult of(String... arguments) {
    PrintStream out = System.out;
    PrintStream err = System.err;
    ByteArrayOutputStream output = new ByteArrayOutputStream();
    ByteArrayOutputStream error = new ByteArrayOutputStream();
    // The test's nodes and actor systems log to System.out, whereas the real command logs
    // elsewhere.
    Logger root = (Logger) LoggerFactory.getLogger(Logger.ROOT_LOGGER_NAME);
    Appender<ILoggingEvent> console = root.getAppender("console");
    root.detachAppender(console);
    System.setOut(new PrintStream(output, true, UTF_8));
    System.setErr(new PrintStream(error, true, UTF_8));
    try {
      int exitCode = Main.execute(arguments);
      return new CommandResult(exitCode, output.toString(UTF_8), error.toString(UTF_8));
    } finally {
      System.setOut(out);
      System.setErr(err);
      root.addAppender(console);
    }
  }
}
