package io.tidemark.testkit.faults;

import java.io.FileInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.lang.instrument.Instrumentation;
import java.lang.instrument.UnmodifiableClassException;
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

/** The Java agent in a node's process. It follows the file that {@link NodeFaults} writes. */
public final class Agent {
  private static final String JAR = "agent.jar";
  private static final long POLL_NANOS = TimeUnit.MILLISECONDS.toNanos(20);

  private Agent() {}

  /**
   * Writes the agent's jar into the directory, and returns the JVM's option for it. With this
   * option alone, the agent only counts. This module must be on that JVM's class path.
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
    attributes.putValue("Premain-Class", Agent.class.getName());
    attributes.putValue("Boot-Class-Path", JAR);
    attributes.putValue("Can-Retransform-Classes", "true");
    String hooks = Interception.HOOKS + ".class";
    Files.createDirectories(jar.getParent());
    try (JarOutputStream out = new JarOutputStream(Files.newOutputStream(jar), manifest);
        InputStream in = Agent.class.getResourceAsStream("/" + hooks)) {
      out.putNextEntry(new JarEntry(hooks));
      in.transferTo(out);
    }
  }

  /**
   * @param file has the current faults; null for none
   */
  public static void premain(String file, Instrumentation jvm)
      throws ClassNotFoundException, UnmodifiableClassException {
    Hooks.setFaults(file == null ? Map.of() : read(file));
    if (Hooks.isOn(Relay.ENABLED)) {
      Hooks.setRoute(Relay::route);
    }
    Interceptor.install(jvm);
    if (file != null) {
      Thread follower = new Thread(() -> follow(file), "faults");
      follower.setDaemon(true);
      follower.start();
    }
  }

  private static void follow(String file) {
    while (true) {
      LockSupport.parkNanos(POLL_NANOS);
      Hooks.setFaults(read(file));
    }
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
