package io.tidemark.testkit.internal.faults;

import org.jspecify.annotations.Nullable;
import io.tidemark.cluster.internal.node.Node;
import java.io.FileInputStream;
import java.io.FileOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.lang.instrument.Instrumentation;
import java.lang.instrument.UnmodifiableClassException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;
import java.util.Properties;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.jar.Attributes;
import java.util.jar.JarEntry;
import java.util.jar.JarOutputStream;
import java.util.jar.Manifest;

/**
 * The Java agent that lets a test inject faults into a node running in another JVM.
 *
 * <p>At startup, it installs {@link FaultHookTransformer}, which inserts hooks into disk, network
 * and clock calls. It then polls the file in which the test's {@link NodeFaults} lists the active
 * faults, and passes the faults to those hooks ({@link FaultHooks}). It also responds to the test's
 * queries whether the node is ready. Optionally, it halts the JVM when the test's process exits, so
 * that no node is left behind.
 */
public final class FaultInjectionAgent {
  /** The key for the PID of the parent process, whose exit halts this JVM. */
  static final String PARENT = "parent";

  /** The key for the sequence number of the test's latest readiness query. */
  static final String QUESTION = "question";

  private static final String JAR = "agent.jar";
  private static final long POLL_NANOS = TimeUnit.MILLISECONDS.toNanos(20);

  private FaultInjectionAgent() {}

  /**
   * Writes the agent's jar into the directory, and returns the JVM option that loads it. Without a
   * fault file as its argument, the agent only counts flushes and messages. This module must be on
   * that JVM's class path.
   */
  public static String jvmOption(Path directory) {
    Path jar = directory.resolve(JAR).toAbsolutePath();
    try {
      if (!Files.exists(jar)) {
        write(jar);
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    return "-javaagent:" + jar;
  }

  private static void write(Path jar) throws IOException {
    Manifest manifest = new Manifest();
    Attributes attributes = manifest.getMainAttributes();
    attributes.put(Attributes.Name.MANIFEST_VERSION, "1.0");
    attributes.putValue("Premain-Class", FaultInjectionAgent.class.getName());
    attributes.putValue("Boot-Class-Path", JAR);
    attributes.putValue("Can-Retransform-Classes", "true");
    String hooks = InterceptedMethod.HOOKS + ".class";
    Files.createDirectories(jar.getParent());
    try (JarOutputStream out = new JarOutputStream(Files.newOutputStream(jar), manifest);
        InputStream in = FaultInjectionAgent.class.getResourceAsStream("/" + hooks)) {
      out.putNextEntry(new JarEntry(hooks));
      in.transferTo(out);
    }
  }

  /**
   * Installs the hooks and starts polling the fault file. The JVM calls it before the node's main method.
   *
   * @param file the path of the file that lists the active faults, or null to inject no faults
   */
  public static void premain(@Nullable String file, Instrumentation jvm)
      throws ClassNotFoundException, UnmodifiableClassException {
    Map<String, Long> first = file == null ? Map.of() : read(file);
    Long parent = first.get(PARENT);
    if (parent != null) {
      startThread("faults-parent", () -> haltWhenParentExits(parent));
    }
    FaultHooks.setFaults(first);
    if (FaultHooks.isOn(ConnectionRelay.ENABLED)) {
      FaultHooks.setRoute(ConnectionRelay::route);
    }
    FaultHookTransformer.install(jvm);
    if (file != null) {
      startThread("faults", () -> pollFaults(file));
    }
  }

  private static void startThread(String name, Runnable task) {
    Thread thread = new Thread(task, name);
    thread.setDaemon(true);
    thread.start();
  }

  /**
   * Halts this JVM when its parent exits. It watches for a change of parent, because an exited
   * process still looks alive until it is reaped.
   */
  private static void haltWhenParentExits(long parent) {
    ProcessHandle self = ProcessHandle.current();
    while (self.parent().filter(it -> it.pid() == parent).isPresent()) {
      LockSupport.parkNanos(10 * POLL_NANOS);
    }
    self.descendants().forEach(ProcessHandle::destroyForcibly);
    Runtime.getRuntime().halt(1);
  }

  /** Applies the fault file every 20 ms, and then responds to any new readiness query in it. A response therefore confirms that the earlier faults are in effect. */
  private static void pollFaults(String file) {
    long answered = 0;
    while (true) {
      LockSupport.parkNanos(POLL_NANOS);
      Map<String, Long> faults = read(file);
      FaultHooks.setFaults(faults);
      long question = faults.getOrDefault(QUESTION, 0L);
      if (question != answered) {
        report(file, question);
        answered = question;
      }
    }
  }

  /**
   * Writes the response to a readiness query. It avoids {@code FileChannel}, which an injected disk
   * fault could block.
   */
  private static void report(String file, long question) {
    try (OutputStream out = new FileOutputStream(reportOf(file))) {
      out.write((question + " " + isReady() + "\n").getBytes(StandardCharsets.US_ASCII));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Returns the path of the file to which the agent writes its responses to readiness queries. */
  static String reportOf(String file) {
    return file + ".report";
  }

  private static boolean isReady() {
    return FaultHooks.node() instanceof Node node
        && !node.system().whenTerminated().isCompleted()
        && node.isReady()
        && !node.awaitsVote()
        && node.runsAllReplicas();
  }

  private static Map<String, Long> read(String file) {
    Properties properties = new Properties();
    try (InputStream in = new FileInputStream(file)) {
      properties.load(in);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    Map<String, Long> faults = new HashMap<>();
    properties.forEach((name, value) -> faults.put((String) name, Long.valueOf((String) value)));
    return faults;
  }
}
