package io.tidemark.internal.cli;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.tidemark.bench.security.ClusterSecurity;
import io.tidemark.bench.security.ClusterSecurity.Mode;
import io.tidemark.processes.ForkedJava;
import io.tidemark.processes.Polling;
import io.tidemark.testkit.TidemarkTestKit;
import io.tidemark.testkit.internal.processes.NodeProcesses;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/**
 * Checks what needs a real process: terminals, pipes, signals, the environment and a small heap.
 */
@Tag("long")
@EnabledOnOs(OS.LINUX)
class RecordCommandProcessesTest {
  @RegisterExtension static final TidemarkTestKit CLUSTER = TidemarkTestKit.singleNode();

  /**
   * Defines the command {@code tidemark} with a heap that is much smaller than the large inputs.
   */
  private static final String LAUNCHER =
      """
      #!/bin/sh
      exec env --default-signal=INT '%s' -Xmx96m -XX:TieredStopAtLevel=1 -XX:+UseSerialGC \\
        -Dsun.misc.unsafe.memory.access=allow --enable-native-access=ALL-UNNAMED \\
        -cp '%s' %s "$@"
      """
          .formatted(
              ForkedJava.fullSpeed().getFirst(),
              ForkedJava.productionClassPath(),
              Main.class.getName());

  @TempDir private Path dir;
  private final List<Process> started = new ArrayList<>();

  @AfterEach
  void stopProcesses() {
    for (Process process : started) {
      process.descendants().forEach(ProcessHandle::destroyForcibly);
      process.destroyForcibly();
    }
  }

  @Test
  void an_input_of_twice_the_heap_is_loaded_and_read_back_exactly() throws Exception {
    CLUSTER.createTopic("large", 1);

    CommandResult result =
        run(
            """
            padding=$(head -c 194 /dev/zero | tr -c x x)
            lines() { seq 1000000 | sed "s/$/$padding/"; }
            lines | ./tidemark produce large && ./tidemark consume large --to-end | cmp - <(lines)
            """);

    assertThat(result)
        .isEqualTo(
            new CommandResult(
                0, "", "Stored 1000000 records in topic 'large': lines 1-1000000.\n"));
  }

  @Test
  void an_endless_line_is_an_error_and_does_not_exhaust_the_heap() throws Exception {
    CLUSTER.createTopic("endless", 1);

    CommandResult result =
        run("(echo first; tr '\\0' x </dev/zero 2>/dev/null) | ./tidemark produce endless");

    assertThat(result.exitCode()).isEqualTo(1);
    assertThat(result.error()).contains("line 2: it has more than", "'endless': line 1.");
  }

  @Test
  void a_terminal_gets_progress_and_escaped_records_although_the_input_is_redirected()
      throws Exception {
    CLUSTER.createTopic("screen", 1);
    Files.writeString(
        dir.resolve("session"),
        """
        (printf 'a\\033[2Jb\\n'; until grep -q '1 records stored' out; do sleep 0.1; done) | ./tidemark produce screen
        ./tidemark consume screen --to-end </dev/null
        """);

    assertThat(run("script -qfec 'sh session' /dev/null </dev/null").output())
        .contains("\r1 records stored", "a\\u001b[2Jb")
        .doesNotContain("\u001b");
  }

  @Test
  void consume_exits_quietly_when_its_reader_has_gone_or_reports_a_full_disk() throws Exception {
    CLUSTER.createTopic("piped", 1);

    CommandResult result =
        run(
            """
            seq 100000 | ./tidemark produce piped 2>/dev/null
            ./tidemark consume piped | head -1; echo "backlog ${PIPESTATUS[0]}"
            ./tidemark consume piped --from 99999 | head -1; echo "idle ${PIPESTATUS[0]}"
            ./tidemark consume piped --to-end >/dev/full
            """);

    assertThat(result.output()).isEqualTo("1\nbacklog 141\n100000\nidle 141\n");
    assertThat(result.exitCode()).isEqualTo(1);
    assertThat(result.error()).contains("the output is incomplete").hasLineCount(1);
  }

  @Test
  void consume_from_the_end_waits_for_a_new_record_and_skips_the_old_ones() throws Exception {
    CLUSTER.createTopic("news", 2);

    // The records are repeated, because nothing tells when the consumer has found the end.
    CommandResult result =
        run(
            """
            echo old | ./tidemark produce news
            (./tidemark consume news --from end --count 1; touch done) &
            until [ -e done ]; do echo new; sleep 0.2; done | ./tidemark produce news
            """);

    assertThat(result.output()).isEqualTo("new\n");
  }

  @Test
  void after_ctrl_c_the_summary_names_exactly_the_stored_lines() throws Exception {
    CLUSTER.createTopic("interrupted", 1);
    Process load =
        start("exec ./tidemark produce interrupted < <(seq 1000000000 2>/dev/null)", Map.of());
    Polling.until("a record", () -> endOf(CLUSTER, "interrupted"), end -> end > 0);

    new ProcessBuilder("kill", "-INT", String.valueOf(load.pid())).start().waitFor();

    CommandResult result = resultOf(load);
    long stored = endOf(CLUSTER, "interrupted");
    assertThat(result.exitCode()).isEqualTo(130);
    assertThat(result.error().lines())
        .containsExactly(
            "Stored %1$s records in topic 'interrupted': lines 1-%1$s.".formatted(stored),
            "Not stored: everything from line %s on.".formatted(stored + 1));
  }

  @Test
  void a_line_that_ctrl_c_has_cut_off_is_not_stored() throws Exception {
    CLUSTER.createTopic("fragment", 1);
    // The writer signals the command, whose process ID is the shell's, and closes the pipe at once.
    Process load =
        start(
            "exec ./tidemark produce fragment < <(printf 'whole\\nhal'; until [ -e stop ]; do sleep 0.1; done; kill -INT $$)",
            Map.of());
    Polling.until("a record", () -> endOf(CLUSTER, "fragment"), end -> end > 0);

    Files.createFile(dir.resolve("stop"));

    assertThat(resultOf(load).error()).contains("'fragment': line 1.", "from line 2 on");
    assertThat(endOf(CLUSTER, "fragment")).isEqualTo(1);
  }

  @Test
  void when_the_cluster_fails_the_load_ends_although_its_input_stays_open() throws Exception {
    Files.writeString(dir.resolve("impatient.conf"), "tidemark.producer.delivery-timeout = 10 s");
    try (TidemarkTestKit failing = TidemarkTestKit.singleNode().start()) {
      failing.createTopic("outage", 1);
      Process load =
          start(
              "exec ./tidemark produce outage --config impatient.conf",
              Map.of("TIDEMARK_BOOTSTRAP", failing.addresses().getFirst()));
      OutputStream input = load.getOutputStream();
      input.write("a\nb\n".getBytes(UTF_8));
      input.flush();
      Polling.until("two records", () -> endOf(failing, "outage"), end -> end == 2);

      failing.stop(1);
      input.write("c\n".getBytes(UTF_8));
      input.flush();

      CommandResult result = resultOf(load);
      assertThat(result.exitCode()).isEqualTo(1);
      assertThat(result.error())
          .contains(
              "line 3: REQUEST_TIMED_OUT", "'outage': lines 1-2.", "everything from line 4 on.")
          .containsPattern("(possibly stored|Not stored): line 3");
    }
  }

  @Test
  void a_secret_comes_from_the_environment_and_a_wrong_one_is_not_printed() throws Exception {
    ClusterSecurity security = new ClusterSecurity(Mode.SECRET, dir);
    String wrongSecret = "not-the-right-secret";

    String errors =
        useSecuredNode(
            security,
            "TIDEMARK_LOGIN",
            "admin:" + security.secretOf("admin"),
            "admin:" + wrongSecret);

    assertThat(errors).contains("TIDEMARK_LOGIN").doesNotContain(wrongSecret);
  }

  @Test
  void tls_uses_the_files_of_a_directory_and_rejects_those_of_another_authority() throws Exception {
    ClusterSecurity security = new ClusterSecurity(Mode.TLS, dir);
    new ClusterSecurity(Mode.TLS, dir.resolve("foreign"));

    assertThat(useSecuredNode(security, "TIDEMARK_TLS", "admin", "foreign/admin"))
        .contains("--tls");
  }

  /** Writes and reads with the right credentials, and returns the error for the wrong ones. */
  private String useSecuredNode(
      ClusterSecurity security, String variable, String right, String wrong) throws Exception {
    var launch =
        new NodeProcesses.Launch(ForkedJava.production(), Main.class, id -> security.nodeOptions());
    try (NodeProcesses node = new NodeProcesses(dir, 1, launch)) {
      node.withSettings("tidemark.controller.single-node-bootstrap-delay = 0 s");
      node.startAll();
      String address = node.clientAddresses().getFirst();
      int port = Integer.parseInt(address.substring(address.indexOf(':') + 1));
      Polling.await("the client port", Polling.TIMEOUT)
          .until(() -> NodeProcesses.acceptsConnections(port));

      CommandResult accepted =
          resultOf(
              start(
                  "./tidemark topics create safe && echo hello | ./tidemark produce safe && ./tidemark consume safe --to-end",
                  Map.of("TIDEMARK_BOOTSTRAP", address, variable, right)));
      assertThat(accepted.output())
          .as(accepted.error())
          .isEqualTo("Created topic 'safe'.\nhello\n");

      CommandResult rejected =
          resultOf(
              start(
                  "./tidemark consume safe",
                  Map.of("TIDEMARK_BOOTSTRAP", address, variable, wrong)));
      assertThat(rejected.exitCode()).isEqualTo(1);
      assertThat(rejected.error()).contains("no connection to the broker at " + address);
      return rejected.error();
    }
  }

  private static long endOf(TidemarkTestKit cluster, String topic) {
    return cluster
        .client()
        .reader(topic, 0)
        .thenCompose(reader -> reader.latest().whenComplete((end, failure) -> reader.stop()))
        .toCompletableFuture()
        .join();
  }

  private CommandResult run(String script) throws IOException, InterruptedException {
    return resultOf(start(script, Map.of()));
  }

  private Process start(String script, Map<String, String> variables) throws IOException {
    Files.writeString(dir.resolve("tidemark"), LAUNCHER).toFile().setExecutable(true);
    ProcessBuilder builder =
        new ProcessBuilder("bash", "-c", script)
            .directory(dir.toFile())
            .redirectOutput(dir.resolve("out").toFile())
            .redirectError(dir.resolve("err").toFile());
    // Java would announce these on standard error.
    builder.environment().keySet().removeAll(List.of("JAVA_TOOL_OPTIONS", "JDK_JAVA_OPTIONS"));
    builder.environment().put("TIDEMARK_BOOTSTRAP", CLUSTER.addresses().getFirst());
    builder.environment().putAll(variables);
    started.add(builder.start());
    return started.getLast();
  }

  private CommandResult resultOf(Process process) throws IOException, InterruptedException {
    assertThat(process.waitFor(Polling.TIMEOUT.toSeconds(), TimeUnit.SECONDS))
        .as("has exited")
        .isTrue();
    return new CommandResult(
        process.exitValue(),
        Files.readString(dir.resolve("out")),
        Files.readString(dir.resolve("err")));
  }
}
