package io.tidemark.processes;

import io.tidemark.jvm.JavaCommand;
import io.tidemark.jvm.Mounts;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.lang.reflect.Constructor;
import java.lang.reflect.Method;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Assertions;
import org.junit.jupiter.api.extension.AfterAllCallback;
import org.junit.jupiter.api.extension.ExtensionContext;
import org.junit.jupiter.api.extension.InvocationInterceptor;
import org.junit.jupiter.api.extension.ReflectiveInvocationContext;

/**
 * Runs the test methods of a class in a second JVM, as root and in private namespaces of the Linux
 * kernel. The methods take no parameters, and share that JVM until one of them fails. It receives
 * the system properties that begin with {@code tidemark.}.
 *
 * <p>No other process sees what the tests mount or configure. The kernel removes all of it when the
 * second JVM exits, which it does as soon as its standard input is closed. So nothing is left
 * behind even if the build is killed.
 */
public abstract class NamespacedJvm implements InvocationInterceptor, AfterAllCallback {
  private static final String PASSED = "The test in the namespaces has passed.";
  private static final String FAILED = "The test in the namespaces has failed:";

  /**
   * Keeps temporary files in memory. The shell remains the JVM's parent, because sudo would suspend
   * itself whenever its own child is suspended.
   */
  private static final String SCRIPT =
      """
      mount -t tmpfs tidemark-test "$0"
      %s
      LC_ALL=C.UTF-8 "$@" || exit
      """;

  private static boolean isInside;

  private final List<String> unshareOptions;
  private final String setup;
  private final Duration testTimeout;
  private Path directory;
  private Process jvm;

  /**
   * @param unshareOptions asks {@code unshare} for namespaces besides the one for mounts
   * @param setup shell commands that run in the namespaces first; {@code $0} is an empty directory
   */
  protected NamespacedJvm(List<String> unshareOptions, String setup, Duration testTimeout) {
    this.unshareOptions = unshareOptions;
    this.setup = setup;
    this.testTimeout = testTimeout;
  }

  /**
   * Returns a new directory that exists only in the namespaces. It throws an exception outside of
   * them, so call it before anything that would change the host.
   */
  public static Path newDirectory(String prefix) throws IOException {
    if (!isInside) {
      throw new IllegalStateException("Extend the test with a subclass of NamespacedJvm");
    }
    return Files.createTempDirectory(prefix);
  }

  @Override
  public void interceptTestMethod(
      Invocation<Void> invocation,
      ReflectiveInvocationContext<Method> test,
      ExtensionContext context)
      throws Exception {
    invocation.skip();
    if (jvm == null) {
      start(test.getTargetClass());
    }
    jvm.outputWriter().append(test.getExecutable().getName()).append('\n').flush();
    BufferedReader output = jvm.inputReader();
    try {
      Assertions.assertTimeoutPreemptively(testTimeout, () -> awaitSuccess(output));
    } catch (AssertionError e) {
      stop();
      throw e;
    }
  }

  /** Skips the test if this host does not let it create the namespaces. */
  protected abstract void assumePrivilege();

  private void start(Class<?> testClass) throws IOException {
    assumePrivilege();
    directory = Files.createTempDirectory("tidemark-mounts");
    List<String> options =
        new ArrayList<>(
            List.of(
                "-ea",
                "-Dakka.fail-mixed-versions=off",
                "-Xms512m",
                "-Xmx1g",
                "-XX:-UsePerfData",
                "-Djava.io.tmpdir=" + directory));
    System.getProperties().stringPropertyNames().stream()
        .filter(name -> name.startsWith("tidemark."))
        .forEach(name -> options.add("-D" + name + "=" + System.getProperty(name)));
    ProcessBuilder java = JavaCommand.of(options, NamespacedJvm.class, testClass.getName());
    List<String> unshare = Mounts.asRoot("unshare", "--mount", "--propagation=private");
    unshare.addAll(unshareOptions);
    unshare.addAll(List.of("sh", "-ec", SCRIPT.formatted(setup), directory.toString()));
    java.command().addAll(0, unshare);
    jvm = java.start();
  }

  private static void awaitSuccess(BufferedReader output) throws IOException {
    for (String line = output.readLine(); line != null; line = output.readLine()) {
      if (line.endsWith(PASSED)) {
        return;
      }
      if (line.endsWith(FAILED)) {
        throw new AssertionError(output.lines().collect(Collectors.joining("\n")));
      }
      System.out.println(line);
    }
    throw new AssertionError("The JVM in the namespaces has exited. See the test's output.");
  }

  @Override
  public void afterAll(ExtensionContext context) throws Exception {
    if (jvm != null) {
      stop();
    }
  }

  private void stop() throws Exception {
    Process stopping = jvm;
    jvm = null;
    stopping.getOutputStream().close();
    stopping.onExit().get(testTimeout.toSeconds(), TimeUnit.SECONDS);
    Files.delete(directory);
  }

  /** Runs the methods of the given class whose names arrive on standard input. */
  public static void main(String[] arguments) {
    isInside = true;
    try (var input = new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8))) {
      input.lines().forEach(method -> new Thread(() -> runTest(arguments[0], method)).start());
    } catch (IOException e) {
      e.printStackTrace();
    } finally {
      Runtime.getRuntime().halt(0);
    }
  }

  private static void runTest(String className, String method) {
    try {
      Constructor<?> constructor = Class.forName(className).getDeclaredConstructor();
      Method test = constructor.getDeclaringClass().getDeclaredMethod(method);
      constructor.setAccessible(true);
      test.setAccessible(true);
      test.invoke(constructor.newInstance());
      System.out.println(PASSED);
    } catch (ReflectiveOperationException e) {
      System.out.println(FAILED);
      Objects.requireNonNullElse(e.getCause(), e).printStackTrace();
      Runtime.getRuntime().halt(1);
    }
  }
}
