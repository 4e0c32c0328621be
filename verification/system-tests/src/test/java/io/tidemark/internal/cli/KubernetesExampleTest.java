package io.tidemark.internal.cli;

import static io.tidemark.internal.cli.local.BlockingRequests.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import akka.actor.typed.ActorSystem;
import akka.actor.typed.javadsl.Behaviors;
import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import io.tidemark.client.NewTopic;
import io.tidemark.client.Producer;
import io.tidemark.client.ProducerRecord;
import io.tidemark.client.ProducerSettings;
import io.tidemark.client.TidemarkClient;
import io.tidemark.cluster.internal.FreePorts;
import io.tidemark.internal.cli.local.TemporaryDirectories;
import io.tidemark.jvm.ProjectTree;
import io.tidemark.processes.ForkedJava;
import io.tidemark.processes.Polling;
import io.tidemark.serialization.Serializer;
import java.io.IOException;
import java.net.HttpURLConnection;
import java.net.Proxy;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.regex.Pattern;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;

/**
 * Runs the example's pods as processes, and its recipes. The test does the work of kubectl. A hosts
 * file is the DNS, and each new pod gets a new loopback address.
 */
@Tag("long")
@Tag("share-operations")
@EnabledOnOs(value = OS.LINUX, disabledReason = "Other systems have only one loopback address")
class KubernetesExampleTest {
  private static final Path EXAMPLE = ProjectTree.path("distribution/kubernetes");

  private final List<Integer> ports = FreePorts.find(3);
  private final Map<Integer, Process> pods = new HashMap<>();
  private final Map<Integer, String> addresses = new HashMap<>();
  private final Map<String, String> environment =
      new HashMap<>(Map.of("TIDEMARK_PASSWORD", "0123456789abcdef", "no_proxy", "*"));
  private int lastAddress;

  @TempDir(cleanup = CleanupMode.ON_SUCCESS)
  private Path dir;

  @AfterEach
  void killAll() {
    pods.values().forEach(Process::destroyForcibly);
    pods.values().forEach(it -> it.onExit().join());
    pods.clear();
  }

  @Test
  void pods_wait_for_their_names_and_each_recipe_works() throws Exception {
    Files.write(
        dir.resolve("node.conf"), matches("(?m)^ +(tidemark\\..* = .*)$", read("tidemark.yaml")));
    String store = Files.createDirectory(dir.resolve("store")).toString();
    environment.put("BACKUP_URL", store);
    scaleUpTo(4);
    runClient("create");
    follow("Upgrade");
    follow("Drain");

    killAll();
    deleteDisks(1, 2, 3);
    List<String> recover = ForkedJava.production();
    recover.add(Main.class.getName());
    recover.addAll(argumentsOf(read("recover.yaml").replace("# - --force", "- --force"), 0));
    run(recover);
    scaleUpTo(3);
    follow("Back up");

    killAll();
    deleteDisks(0, 1, 2);
    environment.put("RESTORE_FROM", store);
    scaleUpTo(3);
    follow("Restore");
    runClient("check");
  }

  /** A client's pod. It exits with 0 if the topic has its one record. */
  static final class Client {
    public static void main(String[] args) throws Exception {
      Config settings = ConfigFactory.parseString("akka { actor.provider = local, daemonic = on }");
      var system = ActorSystem.create(Behaviors.empty(), "client", ConfigFactory.load(settings));
      TidemarkClient client = TidemarkClient.connect(system, List.of(args[1]));
      if (args[0].equals("create")) {
        await(client.ensureTopic(NewTopic.of("orders", 4)));
        var texts = ProducerSettings.create(client, Serializer.string(), Serializer.string());
        await(Producer.create(texts).send(new ProducerRecord<>("orders", 0, "ada", "tea")));
      }
      System.exit(await(await(client.reader("orders", 0)).latest()) == 1 ? 0 : 1);
    }
  }

  private void runClient(String action) throws Exception {
    List<String> command = ForkedJava.production();
    command.add(command.remove(command.size() - 1) + ":target/test-classes");
    command.add("-Djdk.net.hosts.file=" + dir.resolve("hosts"));
    command.addAll(List.of(Client.class.getName(), action, "tidemark-0.tidemark:" + ports.get(1)));
    run(command);
  }

  private void scaleUpTo(int count) throws Exception {
    StringBuilder hosts = new StringBuilder("127.0.0.1 localhost\n");
    Files.writeString(dir.resolve("hosts"), hosts);
    for (int id = 0; id < count; id++) {
      addresses.put(id, "127.0.9." + ++lastAddress);
      hosts.append("%s tidemark-%s.tidemark\n".formatted(addresses.get(id), id));
      start(id);
    }
    Polling.untilContains(() -> Files.readString(logOf(0)), "until its name tidemark-0");
    Files.writeString(dir.resolve("hosts"), hosts);
    for (int id : pods.keySet()) {
      Polling.untilContains(() -> ready(id), "OK");
    }
  }

  private void start(int id) throws Exception {
    String manifest = read("tidemark.yaml").replace("0.0.0.0", addresses.get(id));
    List<String> command = ForkedJava.production();
    command.addAll(matches(" (-D\\S+)", manifest));
    command.addAll(List.of("-Djdk.net.hosts.file=" + dir.resolve("hosts"), Main.class.getName()));
    command.addAll(argumentsOf(manifest, id));
    command.add("--parent-pid=" + ProcessHandle.current().pid());
    pods.put(id, launch(command, logOf(id)));
  }

  private List<String> argumentsOf(String manifest, int id) {
    String block =
        matches("args:\n((?: +[-#] .*\n)+)", manifest)
            .get(0)
            .replace("$(INDEX)", "" + id)
            .replace("$(ZONE)", "");
    Map<String, Object> local =
        Map.of(
            "25520",
            ports.get(0),
            "25530",
            ports.get(1),
            "8558",
            ports.get(2),
            "/config",
            dir,
            "/data",
            diskOf(id));
    return matches(
        "(?m)^ +- (.*)$",
        Pattern.compile(String.join("|", local.keySet()))
            .matcher(block)
            .replaceAll(it -> local.get(it.group()).toString()));
  }

  private String ready(int id) throws IOException {
    assertTrue(pods.get(id).isAlive(), Files.readString(logOf(id)));
    URI uri = URI.create("http://" + managementOf(id) + "/ready");
    var connection = (HttpURLConnection) uri.toURL().openConnection(Proxy.NO_PROXY);
    try {
      return connection.getResponseMessage();
    } finally {
      connection.disconnect();
    }
  }

  private void follow(String recipe) throws Exception {
    String block = matches("(?s)## " + recipe + "\n.*?```sh\n(.*?)```", read("README.md")).get(0);
    List<String> lines = block.lines().filter(it -> !it.startsWith("kubectl")).toList();
    assertFalse(lines.isEmpty(), recipe);
    String tidemark =
        "'" + String.join("' '", ForkedJava.production()) + "' " + Main.class.getName();
    for (String line : lines) {
      run(
          List.of(
              "sh",
              "-c",
              line.replace("127.0.0.1:8558", managementOf(0)).replace("bin/tidemark", tidemark)));
    }
  }

  private void run(List<String> command) throws Exception {
    Path log = dir.resolve("command.log");
    Process process = launch(command, log);
    process.waitFor(Polling.TIMEOUT.toSeconds(), TimeUnit.SECONDS);
    assertEquals(0, process.destroyForcibly().waitFor(), Files.readString(log));
  }

  private Process launch(List<String> command, Path log) throws IOException {
    ProcessBuilder builder = new ProcessBuilder(command);
    builder.environment().putAll(environment);
    return builder.redirectErrorStream(true).redirectOutput(log.toFile()).start();
  }

  private void deleteDisks(int... ids) throws IOException {
    for (int id : ids) {
      TemporaryDirectories.delete(diskOf(id));
    }
  }

  private String managementOf(int id) {
    return addresses.get(id) + ":" + ports.get(2);
  }

  private Path diskOf(int id) {
    return dir.resolve("data-" + id);
  }

  private Path logOf(int id) {
    return dir.resolve(addresses.get(id) + ".log");
  }

  private static String read(String file) throws IOException {
    return Files.readString(EXAMPLE.resolve(file));
  }

  private static List<String> matches(String regex, String text) {
    return Pattern.compile(regex).matcher(text).results().map(it -> it.group(1)).toList();
  }
}
