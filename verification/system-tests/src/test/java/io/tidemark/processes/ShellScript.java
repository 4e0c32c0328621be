package io.tidemark.processes;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * A running Bash script. It has its own session, so that it can still undo a fault after the
 * build's process group has been interrupted or killed.
 */
public final class ShellScript {
  private final String script;
  private final Process process;

  public ShellScript(String script, Object... arguments) throws IOException {
    this.script = script;
    var shell = new ProcessBuilder("setsid", "--wait", "bash", "-euc", script, "bash");
    Stream.of(arguments).map(String::valueOf).forEach(shell.command()::add);
    process = shell.redirectErrorStream(true).start();
  }

  /** Runs a script that must succeed, and returns its output. */
  public static String run(String script, Object... arguments) throws IOException {
    return new ShellScript(script, arguments).finish();
  }

  public void expectLine(String line) throws IOException {
    assertThat(process.inputReader().readLine()).as("the output of %s", script).isEqualTo(line);
  }

  /** Closes the script's input, waits until it has succeeded, and returns its remaining output. */
  public String finish() throws IOException {
    process.getOutputStream().close();
    String output = process.inputReader().lines().collect(Collectors.joining("\n"));
    assertThat(process.onExit().join().exitValue())
        .as("the exit code of %s%n%s", script, output)
        .isZero();
    return output;
  }
}
