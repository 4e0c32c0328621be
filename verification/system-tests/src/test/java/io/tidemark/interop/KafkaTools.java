package io.tidemark.interop;

import io.tidemark.jvm.ProjectTree;
import io.tidemark.processes.ForkedCluster;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.File;
import java.io.IOException;
import java.io.InputStream;
import java.io.PrintStream;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.util.ArrayList;
import java.util.List;

/**
 * Runs Apache Kafka's programs. A command line begins with a name such as {@code kafka-topics}, or
 * with a class. Short commands run in this JVM, which saves seconds each.
 */
final class KafkaTools {
  private static final List<Runnable> SHUTDOWN_HOOKS = new ArrayList<>();

  private static String classPath;
  private static ClassLoader loader;

  private KafkaTools() {}

  /** Installs all clients at the first call. */
  static synchronized String classPath() throws IOException, InterruptedException {
    if (classPath == null) {
      classPath = Program.start("kafka/install").result().get(0);
    }
    return classPath;
  }

  /** Installs the clients, and starts Tidemark's nodes for them with further JVM options. */
  static ForkedCluster startTidemark(String... options) throws Exception {
    classPath();
    List<String> all = new ArrayList<>(Program.SMALL);
    all.addAll(List.of(options));
    return new ForkedCluster(all).withKafkaPorts().start();
  }

  private static List<String> command(String line, Object... values) throws IOException {
    List<String> words = new ArrayList<>(Program.words(line, values));
    for (String known : Files.readAllLines(ProjectTree.path("distribution/tools/kafka/commands"))) {
      if (known.startsWith(words.get(0) + " ")) {
        words.set(0, known.split(" ")[1]);
      }
    }
    return words;
  }

  /** In a process of its own. The line may also begin with a source file. */
  static Program start(String line, Object... values) throws IOException, InterruptedException {
    return Program.java(Program.SMALL, classPath(), command(line, values));
  }

  /** In this JVM. Returns its standard output, followed by its exit code unless that is 0. */
  static String run(String line, Object... values) throws Exception {
    return runWithInput("", line, values);
  }

  static synchronized String runWithInput(String input, String line, Object... values)
      throws Exception {
    List<String> words = command(line, values);
    ByteArrayOutputStream printed = new ByteArrayOutputStream();
    PrintStream out = System.out;
    InputStream in = System.in;
    ClassLoader own = Thread.currentThread().getContextClassLoader();
    try {
      Thread.currentThread().setContextClassLoader(loader());
      System.setOut(new PrintStream(printed, true));
      System.setIn(new ByteArrayInputStream(input.getBytes(StandardCharsets.UTF_8)));
      loader
          .loadClass(words.get(0))
          .getMethod("main", String[].class)
          .invoke(null, (Object) words.stream().skip(1).toArray(String[]::new));
    } catch (InvocationTargetException e) {
      System.out.println(e.getCause());
    } finally {
      System.setOut(out);
      System.setIn(in);
      Thread.currentThread().setContextClassLoader(own);
    }
    // Some tools close their clients only when their JVM exits.
    SHUTDOWN_HOOKS.forEach(Runnable::run);
    SHUTDOWN_HOOKS.clear();
    requireClosedClients(words.get(0));
    return printed.toString();
  }

  /** A client that stays open keeps reconnecting, and logs into the output of later tests. */
  private static void requireClosedClients(String mainClass) {
    for (Thread thread : Thread.getAllStackTraces().keySet()) {
      if (thread.getContextClassLoader() == loader && thread.getName().startsWith("kafka-")) {
        throw new AssertionError(
            "%s has left the thread '%s' running. Run it with KafkaTools.start instead"
                .formatted(mainClass, thread.getName()));
      }
    }
  }

  private static ClassLoader loader() throws Exception {
    if (loader == null) {
      List<URL> urls = new ArrayList<>();
      for (String entry : classPath().split(":")) {
        File file = new File(entry);
        for (File each :
            entry.endsWith("*") ? file.getParentFile().listFiles() : new File[] {file}) {
          urls.add(each.toURI().toURL());
        }
      }
      loader = new URLClassLoader(urls.toArray(URL[]::new), ClassLoader.getPlatformClassLoader());
      replaceInExit(
          "setShutdownHookAdder",
          "ShutdownHookAdder",
          (proxy, method, arguments) -> SHUTDOWN_HOOKS.add((Runnable) arguments[1]));
      replaceInExit(
          "setExitProcedure",
          "Procedure",
          (proxy, method, arguments) ->
              arguments[0].equals(0) ? null : System.out.printf("exit code %s%n", arguments[0]));
    }
    return loader;
  }

  private static void replaceInExit(String setter, String type, InvocationHandler action)
      throws ReflectiveOperationException {
    Class<?> exit = loader.loadClass("org.apache.kafka.common.utils.internals.Exit");
    Class<?> procedure = loader.loadClass(exit.getName() + "$" + type);
    exit.getMethod(setter, procedure)
        .invoke(null, Proxy.newProxyInstance(loader, new Class<?>[] {procedure}, action));
  }
}
