package io.tidemark.filesystems;

import static org.junit.jupiter.api.Assumptions.assumeTrue;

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
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Assertions;
import org.junit.jupiter.api.extension.AfterAllCallback;
import org.junit.jupiter.api.extension.ExtensionContext;
import org.junit.jupiter.api.extension.InvocationInterceptor;
import org.junit.jupiter.api.extension.ReflectiveInvocationContext;

/**
 * Runs the test methods of a class in a second JVM, as root and in a private mount namespace, where
 * they can mount loop devices and change the host's boot ID. The methods take no parameters, and
 * share that JVM until one of them fails. It receives the system properties that begin with {@code
 * tidemark.}.
 *
 * <p>No other process sees what the tests mount or configure. The kernel removes all of it when the
 * second JVM exits, which it does as soon as its standard input is closed. So nothing is left
 * behind even if the build is killed.
 */
final class MountNamespace implements InvocationInterceptor, AfterAllCallback {
  private static final String PASSED = "The test in the namespace has passed.";
  private static final String FAILED = "The test in the namespace has failed:";

  /**
   * Keeps temporary files in memory, and makes the boot ID writable. The shell remains the JVM's
   * parent, because sudo would suspend itself whenever its own child is suspended.
   */
  private static final String SCRIPT =
      """
      mount -t tmpfs tidemark-test "$0"
      cat /proc/sys/kernel/random/boot_id >"$0/boot-id"
      mount --bind "$0/boot-id" /proc/sys/kernel/random/boot_id
      LC_ALL=C.UTF-8 "$@" || exit
      """;

  private static final Duration TEST_TIMEOUT = Duration.ofMinutes(10);

  private static boolean isInside;

  private Path directory;
  private Process jvm;

  /** Makes the nodes that start from now on believe that the host has rebooted. */
  static void changeBootId() throws IOException {
    Files.writeString(Path.of("/proc/sys/kernel/random/boot_id"), UUID.randomUUID().toString());
  }

  /**
   * Returns a new directory that exists only in the namespace. It throws an exception outside of
   * it, so call it before anything that would change the host.
   */
  static Path newDirectory(String prefix) throws IOException {
    if (!isInside) {
      throw new IllegalStateException("Extend the test with MountNamespace");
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
      Assertions.assertTimeoutPreemptively(TEST_TIMEOUT, () -> awaitSuccess(output));
    } catch (AssertionError e) {
      stop();
      throw e;
    }
  }

  private void start(Class<?> testClass) throws IOException {
    assumeTrue(Mounts.canUseLoopDevices(), Mounts.WHY_SKIPPED);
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
    ProcessBuilder java = JavaCommand.of(options, MountNamespace.class, testClass.getName());
    List<String> unshare = Mounts.asRoot("unshare", "--mount", "--propagation=private");
    unshare.addAll(List.of("sh", "-ec", SCRIPT, directory.toString()));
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
    throw new AssertionError("The JVM in the namespace has exited. See the test's output.");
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
    stopping.onExit().get(TEST_TIMEOUT.toSeconds(), TimeUnit.SECONDS);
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
