package io.tidemark.testkit.internal.simulation;

import io.tidemark.internal.text.EscapingLogger;
import java.io.IOException;
import java.io.InputStream;
import java.lang.reflect.Method;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import java.util.jar.Attributes;
import java.util.jar.JarEntry;
import java.util.jar.JarOutputStream;
import java.util.jar.Manifest;
import org.jspecify.annotations.Nullable;

/**
 * Runs an event handler several times, each with a different iteration order of {@code Set.of} and
 * {@code Map.of}. That order varies between JVMs, so a handler that depends on it would pass a test
 * in one JVM but make real replicas diverge.
 *
 * <p>On first use, this class attaches {@link IterationOrderAgent} to the test's JVM. If the JVM
 * allows no agents, it logs a warning, and the check is skipped.
 */
final class IterationOrderVariation {
  /**
   * The agent's class name. A class literal would load the agent with the application's class
   * loader instead of the bootstrap class loader.
   */
  private static final String AGENT_CLASS =
      IterationOrderVariation.class.getPackageName() + ".IterationOrderAgent";

  /** The agent's method that varies the order, or null if the agent could not be attached. */
  private static final @Nullable Method IN_EACH_ORDER = installAgent();

  private IterationOrderVariation() {}

  /**
   * Runs the code once in each iteration order, and returns the results. The list is empty if the
   * agent could not be attached.
   */
  static <T> List<T> runInEachOrder(Supplier<T> code) {
    List<T> results = new ArrayList<>();
    try {
      if (IN_EACH_ORDER != null) {
        IN_EACH_ORDER.invoke(null, (Runnable) () -> results.add(code.get()));
      }
    } catch (ReflectiveOperationException e) {
      throw new IllegalStateException("with another order of Set.of or Map.of: " + e.getCause(), e);
    }
    return results;
  }

  private static @Nullable Method installAgent() {
    try {
      attach(writeJar());
      return Class.forName(AGENT_CLASS, true, null).getMethod("inEachOrder", Runnable.class);
    } catch (IOException | ReflectiveOperationException e) {
      EscapingLogger.of(IterationOrderVariation.class)
          .warn(
              "The kit cannot vary the order of Set.of and Map.of; use a JDK that allows agents: {}",
              e.toString());
      return null;
    }
  }

  private static Path writeJar() throws IOException {
    Path jar = Files.createTempFile("tidemark-orders", ".jar");
    jar.toFile().deleteOnExit();
    Manifest manifest = new Manifest();
    Attributes attributes = manifest.getMainAttributes();
    attributes.putValue("Manifest-Version", "1.0");
    attributes.putValue("Agent-Class", AGENT_CLASS);
    attributes.putValue("Boot-Class-Path", jar.getFileName().toString());
    attributes.putValue("Can-Retransform-Classes", "true");
    String entry = AGENT_CLASS.replace('.', '/') + ".class";
    try (JarOutputStream out = new JarOutputStream(Files.newOutputStream(jar), manifest);
        InputStream in = IterationOrderVariation.class.getResourceAsStream('/' + entry)) {
      out.putNextEntry(new JarEntry(entry));
      in.transferTo(out);
    }
    return jar;
  }

  private static void attach(Path jar) throws IOException {
    String java = Path.of(System.getProperty("java.home"), "bin", "java").toString();
    String pid = Long.toString(ProcessHandle.current().pid());
    ProcessBuilder builder =
        new ProcessBuilder(java, "-cp", jar.toString(), AGENT_CLASS, pid, jar.toString());
    // These variables may configure a debugger port, which the child process could not bind again.
    builder.environment().keySet().removeAll(Set.of("JAVA_TOOL_OPTIONS", "JDK_JAVA_OPTIONS"));
    Process process = builder.redirectErrorStream(true).start();
    try {
      if (process.onExit().completeOnTimeout(process, 1, TimeUnit.MINUTES).join().isAlive()) {
        throw new IOException("attaching the Java agent took more than a minute");
      }
      if (process.exitValue() != 0) {
        throw new IOException(
            new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8));
      }
    } finally {
      process.destroy();
    }
  }
}
