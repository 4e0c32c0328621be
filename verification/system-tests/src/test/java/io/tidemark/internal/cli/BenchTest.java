package io.tidemark.internal.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.databind.JsonNode;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("long")
class BenchTest {
  @TempDir private Path dir;

  @Test
  void the_throughput_benchmark_loses_no_record_and_cleans_up_after_itself() throws Exception {
    CommandLineProcess bench = start("throughput --size 100 --partitions 2 --seconds 2 --warmup 0");

    assertEquals(0, bench.awaitExit(), () -> bench.output() + bench.error());
    JsonNode found = bench.json();
    assertThat(found.get("recordsPerSecond").intValue()).as(found::toString).isGreaterThan(0);
    assertThat(found.get("fsyncs").intValue()).as(found::toString).isGreaterThan(0);
    assertThat(found.get("bytesPerRecord").doubleValue())
        .as(found::toString)
        .isNotNaN()
        .isGreaterThan(100);
    assertEquals(0, found.get("lost").intValue());
    assertEquals(0, found.get("duplicates").intValue());
    assertThat(bench.childrenSeen())
        .as("children seen: " + bench.childrenSeen())
        .isGreaterThanOrEqualTo(3);
    bench.assertNothingLeft();
  }

  @Test
  @Tag("state-machine-crashes")
  void
      the_state_machine_benchmark_survives_a_node_kill_and_reports_only_the_injected_non_linearizable_read()
          throws Exception {
    CommandLineProcess bench =
        start("machines --kills 1 --plant --in-flight 8 --seconds 1 --warmup 0");

    assertEquals(1, bench.awaitExit(), () -> bench.output() + bench.error());
    List<String> faults = bench.output().lines().filter(it -> it.startsWith("FAULT")).toList();
    assertEquals(1, faults.size(), bench::output);
    assertTrue(faults.get(0).contains("'planted' is not linearizable"), bench::output);
    JsonNode found = bench.json();
    assertEquals("false", found.get("linearizable").toString());
    assertThat(found.get("commandsPerSecond").intValue()).as(found::toString).isGreaterThan(0);
    assertThat(found.get("longestStallMs").intValue()).as(found::toString).isGreaterThan(0);
    assertEquals(0, found.get("lost").intValue());
    assertEquals(0, found.get("duplicates").intValue());
    bench.assertNothingLeft();
  }

  @Test
  @Tag("demo-and-benchmarks")
  void the_read_benchmark_reads_the_backlog_and_loses_no_record() throws Exception {
    CommandLineProcess bench = start("read --backlog 4 --partitions 3 --seconds 1 --warmup 0");

    assertEquals(0, bench.awaitExit(), () -> bench.output() + bench.error());
    JsonNode found = bench.json();
    assertThat(found.get("recordsPerSecond").intValue()).as(found::toString).isGreaterThan(0);
    assertEquals(0, found.get("lost").intValue());
    bench.assertNothingLeft();
  }

  @Test
  @Tag("demo-and-benchmarks")
  void the_compaction_benchmark_ends_with_the_same_values_on_all_replicas() throws Exception {
    CommandLineProcess bench =
        start("compaction --keys 100 --rate 500 --seconds 1 --warmup 0 --passes 1");
    assertEquals(0, bench.awaitExit(), () -> bench.output() + bench.error());
    assertThat(bench.json().get("largestLogMb").doubleValue())
        .as(bench::output)
        .isNotNaN()
        .isGreaterThan(0);
    bench.assertNothingLeft();
  }

  @Test
  @Tag("demo-and-benchmarks")
  void the_features_benchmark_gets_the_expected_results_and_compares_each_row_with_its_peer()
      throws Exception {
    // The workload "features" of the budget runs the other rows that need no Kafka broker.
    String rows = "actorResume,shardedResume,secondMember,firstRecord,liveQuery";
    CommandLineProcess bench = start("features --scale 0.01 --patience 0.01 --rows " + rows);

    assertEquals(0, bench.awaitExit(), () -> bench.output() + bench.error());
    assertThat(bench.output())
        .containsPattern("actorResume .* of 2,000 records .* one record behind .* (yes|nearly|NO)");
    assertThat(bench.json().get("liveQuery").doubleValue()).as(bench::output).isPositive();
    bench.assertNothingLeft();
  }

  @Test
  @Tag("chaos-commands")
  void the_chaos_command_reports_each_injected_violation_and_writes_a_chart() throws Exception {
    Path output = dir.resolve("chaos");
    // G1 is the default collector, except on a host with a single core.
    // With this seed, the outage lasts 8 s, so that a commit request is retransmitted after its
    // retry.
    String arguments =
        """
        chaos --plant --seconds 1 --faults client-packet-loss --seed 2 --max-stall 1 --recovery 180 --json
        --node-option=-XX:+UseG1GC --node-option=-Xlog:gc --output %s
        """
            .formatted(output);
    CommandLineProcess chaos = new CommandLineProcess(dir, List.of(arguments.split("\\s+")));

    // Several waits, since a busy machine needs a minute or two for each part.
    chaos.awaitError("two owners");
    chaos.awaitError("recovered in");
    chaos.awaitError("client-packet-loss for 8.0 s");
    assertEquals(1, chaos.awaitExit(), () -> chaos.output() + chaos.error());
    for (String fault :
        List.of(
            "native: lost",
            "native: duplicates",
            "native: reordered",
            "groups: missed",
            "kafka: duplicates",
            "transactions: unexpected",
            "transactions: partial",
            // Only the planted record, so the retransmitted request has committed nothing.
            "legacy: unexpected 1 (",
            "legacy: partial 1 (",
            "compaction: stale",
            "machines: notLinearizable 1",
            "entities: overlap",
            "entities: lost",
            "cluster: healthyNodesEnded",
            "a stall of")) {
      assertTrue(chaos.output().contains("FAULT: " + fault), () -> chaos.output() + chaos.error());
    }
    assertThat(chaos.json().get("longestStallMs").intValue()).as(chaos::output).isGreaterThan(0);
    assertThat(Files.readString(output.resolve("chaos.svg"))).contains("<circle");
    assertThat(Files.readString(output.resolve("node-2.log")))
        .as("measuring the heap must not stop a healthy node for a full collection")
        .contains("(System.gc())")
        .doesNotContain("Pause Full (System.gc())");
    chaos.assertNothingLeft();
  }

  @Test
  @Tag("chaos-commands")
  void the_scale_benchmark_writes_to_all_150_partitions_across_a_node_kill_and_restart()
      throws Exception {
    // A long session, because a busy machine may stop a healthy node for seconds.
    CommandLineProcess bench =
        start(
            "scale --partitions 150 --seconds 1 --warmup 0 --node-option=-Dtidemark.controller.session-timeout=20s");

    assertEquals(0, bench.awaitExit(), () -> bench.output() + bench.error());
    assertThat(bench.json().get("restartFetches").intValue())
        .as(bench::output)
        .isGreaterThanOrEqualTo(150);
    assertEquals(0, bench.json().get("misplaced").intValue());
    bench.assertNothingLeft();
  }

  @Test
  void an_unexpected_node_exit_is_reported_with_the_tail_of_its_log() throws Exception {
    CommandLineProcess bench =
        start("latency --node-option=-Dtidemark.controller.election-timeout=1ms");

    assertEquals(1, bench.awaitExit(), bench::error);
    assertTrue(bench.error().contains("exited unexpectedly; its last output"), bench::error);
    assertTrue(bench.error().contains("election-timeout"), bench::error);
    bench.assertNothingLeft();
  }

  private CommandLineProcess start(String arguments) throws Exception {
    return launch("bench " + arguments);
  }

  private CommandLineProcess launch(String command) throws Exception {
    List<String> words = new ArrayList<>(Arrays.asList(command.split(" ")));
    words.addAll(
        List.of(
            "--json",
            "--node-option=-Xms64m",
            "--node-option=-XX:+UseSerialGC",
            "--node-option=-XX:TieredStopAtLevel=1"));
    return new CommandLineProcess(dir, words);
  }
}
