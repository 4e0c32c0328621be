package io.tidemark.testkit.internal.faults;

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
import org.jspecify.annotations.Nullable;

/**
 * The Java agent that lets a test inject faults into a node running in another JVM.
 *
 * <p>Unlike mounts and packet filters, an agent needs no root privileges. Akka's test transport
 * would disable Tidemark's own connections, and a proxy would accept connections for a dead node,
 * although nodes detect a crash by a refused connection.
 *
 * <p>At startup, it installs {@link FaultHookTransformer}, which inserts hooks into disk, network
 * and clock calls. It then polls the file in which the test's {@link NodeFaults} lists the active
 * faults, and passes the faults to those hooks ({@link FaultHooks}). It also responds to the test's
 * queries whether the node is ready. Optionally, it halts the JVM when the test's process exits, so
 * that no node is left behind.
 */
public final class FaultInjectionAgent {
  /** The key for the PID of the parent process, whose exit halts this JVM. */
  static final String PARENT_PID_KEY = "parent";

  /** The key for the sequence number of the test's latest readiness query. */
  static final String READINESS_QUERY_KEY = "question";

  private static final String JAR = "agent.jar";
  private static final long POLL_NANOS = TimeUnit.MILLISECONDS.toNanos(20);

  private FaultInjectionAgent() {}

  /**
   * Writes the agent's jar into the directory, and returns the JVM option that loads it. Without a
   * fault file as its argument, the agent only counts flushes and actor messages. This module must
   * be on that JVM's class path.
   */
  public static String jvmOption(Path directory) {
    return "-javaagent:" + jarIn(directory);
  }

  /** Returns the path of the agent's jar in the directory, after writing the jar if necessary. */
  static Path jarIn(Path directory) {
    Path jar = directory.resolve(JAR).toAbsolutePath();
    try {
      if (!Files.exists(jar)) {
        writeAgentJar(jar);
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    return jar;
  }

  private static void writeAgentJar(Path jar) throws IOException {
    Manifest manifest = new Manifest();
    Attributes attributes = manifest.getMainAttributes();
    attributes.put(Attributes.Name.MANIFEST_VERSION, "1.0");
    attributes.putValue("Premain-Class", FaultInjectionAgent.class.getName());
    attributes.putValue("Agent-Class", FaultInjectionAgent.class.getName());
    attributes.putValue("Boot-Class-Path", JAR);
    attributes.putValue("Can-Retransform-Classes", "true");
    String hooks = InterceptedMethod.HOOKS_CLASS + ".class";
    Files.createDirectories(jar.getParent());
    try (JarOutputStream out = new JarOutputStream(Files.newOutputStream(jar), manifest);
        InputStream in = FaultInjectionAgent.class.getResourceAsStream("/" + hooks)) {
      out.putNextEntry(new JarEntry(hooks));
      in.transferTo(out);
    }
  }

  /**
   * Installs the hooks and starts polling the fault file. The JVM calls it before the node's main
   * method.
   *
   * @param faultFile the path of the file that lists the active faults, or null to inject no faults
   */
  public static void premain(@Nullable String faultFile, Instrumentation instrumentation)
      throws ClassNotFoundException, UnmodifiableClassException {
    Map<String, Long> initialFaults = faultFile == null ? Map.of() : readFaults(faultFile);
    Long parentPid = initialFaults.get(PARENT_PID_KEY);
    if (parentPid != null) {
      startThread("faults-parent", () -> haltWhenParentExits(parentPid));
    }
    FaultHooks.setFaults(initialFaults);
    if (FaultHooks.isActive(ConnectionRelay.ENABLED)) {
      FaultHooks.setConnectionRouter(ConnectionRelay::route);
    }
    FaultHookTransformer.install(instrumentation);
    if (faultFile != null) {
      startThread("faults", () -> pollFaults(faultFile));
    }
  }

  /** Starts the agent in a JVM that is already running. The JVM calls it. */
  public static void agentmain(String faultFile, Instrumentation instrumentation)
      throws ClassNotFoundException, UnmodifiableClassException {
    if (FaultHooks.class.getClassLoader() != null) {
      throw new IllegalStateException(
          "FaultHooks was used before the agent was loaded, so the JDK would call another copy of it");
    }
    premain(faultFile, instrumentation);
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
  private static void haltWhenParentExits(long parentPid) {
    ProcessHandle self = ProcessHandle.current();
    while (self.parent().filter(it -> it.pid() == parentPid).isPresent()) {
      LockSupport.parkNanos(10 * POLL_NANOS);
    }
    self.descendants().forEach(ProcessHandle::destroyForcibly);
    Runtime.getRuntime().halt(1);
  }

  /**
   * Applies the fault file every 20 ms, and then responds to any new readiness query in it. A
   * response therefore confirms that the earlier faults are in effect.
   */
  private static void pollFaults(String faultFile) {
    long lastQueryId = 0;
    while (true) {
      LockSupport.parkNanos(POLL_NANOS);
      Map<String, Long> faults = readFaults(faultFile);
      FaultHooks.setFaults(faults);
      long queryId = faults.getOrDefault(READINESS_QUERY_KEY, 0L);
      if (queryId != lastQueryId) {
        writeReadinessResponse(faultFile, queryId);
        lastQueryId = queryId;
      }
    }
  }

  /**
   * Writes the response to a readiness query. It avoids {@code FileChannel}, which an injected disk
   * fault could block.
   */
  private static void writeReadinessResponse(String faultFile, long queryId) {
    try (OutputStream out = new FileOutputStream(responseFileOf(faultFile))) {
      out.write((queryId + " " + isNodeReady() + "\n").getBytes(StandardCharsets.US_ASCII));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Returns the path of the file to which the agent writes its responses to readiness queries. */
  static String responseFileOf(String faultFile) {
    return faultFile + ".report";
  }

  private static boolean isNodeReady() {
    return FaultHooks.node() instanceof Node node
        && !node.system().whenTerminated().isCompleted()
        && node.status().isReady()
        && !node.status().isPendingVoter()
        && node.status().runsAllReplicas();
  }

  private static Map<String, Long> readFaults(String faultFile) {
    Properties properties = new Properties();
    try (InputStream in = new FileInputStream(faultFile)) {
      properties.load(in);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    Map<String, Long> faults = new HashMap<>();
    properties.forEach((name, value) -> faults.put((String) name, Long.valueOf((String) value)));
    return faults;
  }
}
