package io.tidemark.internal.cli;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.databind.JsonNode;
import io.tidemark.jvm.ProjectTree;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("long")
class DemoTest {
  @TempDir private Path dir;

  @Test
  @Tag("demo-and-benchmarks")
  void binary_empty_and_large_lines_are_replicated_unchanged_and_an_oversized_line_is_rejected()
      throws Exception {
    Path input = Files.write(dir.resolve("input"), nastyLines());

    CommandLineProcess demo =
        new CommandLineProcess(dir, List.of("demo", "--json", input.toString()));

    assertEquals(0, demo.awaitExit(), () -> demo.output() + demo.error());
    JsonNode found = demo.json();
    assertTrue(found.get("ok").booleanValue());
    assertEquals(1, found.get("rejected").intValue());
    assertEquals(2_010, found.get("records").intValue());
    assertEquals(2_009, found.get("acked").intValue());
    assertEquals(2_009, found.get("read").intValue());
    assertThat(found.get("killedBroker").intValue()).isGreaterThan(0);
    assertTrue(demo.error().contains(input + ":2005: rejected"), demo::error);
    demo.assertNothingLeft();
  }

  /** 2,010 lines: the 2,005th has 3 MB, the last one has no end. */
  private static byte[] nastyLines() throws IOException {
    ByteArrayOutputStream lines = new ByteArrayOutputStream();
    for (int i = 0; i < 1_000; i++) {
      lines.write(("line " + i + "\r\n").getBytes(US_ASCII));
      lines.write('\n');
    }
    byte[] long900k = new byte[900_000];
    Arrays.fill(long900k, (byte) 'x');
    for (int i = 0; i < 4; i++) {
      lines.write(long900k);
      lines.write('\n');
    }
    lines.write(new byte[3_000_000]);
    lines.write('\n');
    lines.write(new byte[] {(byte) 0xff, (byte) 0xfe, (byte) 0xc0, '\n'});
    lines.write(new byte[] {0, 0, '\n'});
    lines.write(new byte[] {'\r', '\n'});
    lines.write(new byte[] {'\n'});
    lines.write(new byte[] {'e', 'n', 'd'});
    return lines.toByteArray();
  }

  @Test
  @Tag("demo-and-benchmarks")
  void diverged_replicas_truncate_to_the_new_leaders_log_as_documented() throws Exception {
    CommandLineProcess demo = new CommandLineProcess(dir, List.of("demo", "--diverge", "--json"));

    assertEquals(0, demo.awaitExit(), () -> demo.output() + demo.error());
    JsonNode steps = demo.json().get("steps");
    assertThat(steps).hasSize(5);
    assertThat(valuesOf(steps.get(0), "endOffset")).containsExactly(1009, 1009, 1009);
    assertThat(valuesOf(steps.get(1), "endOffset")).containsExactly(1011, 1009, 1010);
    assertThat(valuesOf(steps.get(2), "endOffset")).containsExactly(1009, 1009);
    assertThat(valuesOf(steps.get(3), "endOffset")).containsExactly(1012, 1012);
    assertThat(valuesOf(steps.get(4), "endOffset")).containsExactly(1012, 1012, 1012);
    assertThat(valuesOf(steps.get(1), "highWatermark")).containsExactly(1009, 1009, 1009);
    assertThat(valuesOf(steps.get(4), "truncatedRecords")).containsExactly(2, 0, 1);
    assertThat(steps.get(4).findValues("epochsByStartOffset"))
        .map(JsonNode::toString)
        .containsOnly("{\"0\":0,\"1000\":1,\"1009\":2}");
    String text = demo.output().substring(0, demo.output().indexOf('{'));
    assertThat(ProjectTree.read("docs/demo.md")).contains("```text\n" + text + "```");
    String lastSteps = text.substring(text.indexOf("4. Node"), text.indexOf("\nReplicas"));
    assertThat(ProjectTree.read("README.md")).contains("```text\n" + lastSteps + "```");
    demo.assertNothingLeft();
  }

  /** Returns a field's value for each replica that a step of the demo shows. */
  private static List<Integer> valuesOf(JsonNode step, String field) {
    return step.get("replicas").findValuesAsText(field).stream().map(Integer::valueOf).toList();
  }

  @Test
  void the_demo_succeeds_with_an_empty_input_file() throws Exception {
    Path input = Files.createFile(dir.resolve("input"));

    CommandLineProcess demo =
        new CommandLineProcess(dir, List.of("demo", "--json", "--no-fault", input.toString()));

    assertEquals(0, demo.awaitExit(), () -> demo.output() + demo.error());
    assertTrue(demo.json().get("ok").booleanValue());
    assertEquals(0, demo.json().get("records").intValue());
    demo.assertNothingLeft();
  }

  @Test
  void interrupting_the_demo_leaves_no_processes_or_files_behind() throws Exception {
    Path input = dir.resolve("input");
    Files.write(input, IntStream.range(0, 200_000).mapToObj(i -> "line " + i).toList());
    CommandLineProcess demo = new CommandLineProcess(dir, List.of("demo", input.toString()));
    demo.awaitError("acknowledged: ");

    demo.interrupt();

    assertNotEquals(0, demo.awaitExit());
    assertThat(demo.childrenSeen())
        .as("children seen: " + demo.childrenSeen())
        .isGreaterThanOrEqualTo(3);
    demo.assertNothingLeft();
  }
}
