package io.tidemark.jvm;

import java.lang.management.ManagementFactory;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;

/** How the tests of all modules start another JVM. */
public final class JavaCommand {
  public static final String JAVA =
      Path.of(System.getProperty("java.home"), "bin", "java").toString();

  /**
   * A test's program may lack Tidemark's includes, and a busy host needs more than Akka's 5 s to
   * load the logger's classes.
   */
  public static final String LOGGER_STARTUP_TIMEOUT = "-Dakka.logger-startup-timeout=60s";

  private JavaCommand() {}

  /**
   * Returns a command, up to its main class, that starts a JVM with this JVM's class path and with
   * the options that the POM chooses for a quick start.
   */
  public static List<String> likeThisJvm() {
    List<String> command = quickStart();
    ManagementFactory.getRuntimeMXBean().getInputArguments().stream()
        .filter(option -> option.startsWith("-XX:"))
        .forEach(command::add);
    command.addAll(List.of("-cp", System.getProperty("java.class.path")));
    return command;
  }

  /** Returns the beginning of a command for a JVM that starts quickly, without a class path. */
  public static List<String> quickStart() {
    return new ArrayList<>(
        List.of(
            JAVA,
            "-XX:+UseSerialGC",
            "-XX:TieredStopAtLevel=1",
            "-Dsun.misc.unsafe.memory.access=allow"));
  }

  /** A small JVM with this one's class path. Its errors are in its output. */
  public static ProcessBuilder of(List<String> options, Class<?> main, Object... arguments) {
    var java = new ProcessBuilder(JAVA, "-Xmx256m", "-XX:+UseSerialGC", "-XX:TieredStopAtLevel=1");
    java.command().add(LOGGER_STARTUP_TIMEOUT);
    java.command().addAll(options);
    java.command().addAll(List.of("-cp", System.getProperty("java.class.path"), main.getName()));
    Stream.of(arguments).map(String::valueOf).forEach(java.command()::add);
    return java.redirectErrorStream(true);
  }

  public static ProcessBuilder of(Class<?> main, Object... arguments) {
    return of(List.of(), main, arguments);
  }

  /** The same after a command of the shell, such as {@code ulimit}. */
  public static ProcessBuilder after(String shell, Class<?> main, Object... arguments) {
    ProcessBuilder java = of(main, arguments);
    java.command().addAll(0, List.of("bash", "-c", shell + " && exec \"$0\" \"$@\""));
    return java;
  }
}
