package io.tidemark.ci;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Checks which failed tests CI repeats. A repetition must never hide a wrong result. */
@Tag("long")
@Tag("source-rules")
class LateStartsTest {
  private static final String NODES_NOT_UP = "nodes up: not within 120 s";
  private static final String CLUSTER_START = "processes.ForkedCluster.start";

  private TinyRepository repository;

  @BeforeEach
  void createRepository(@TempDir Path root) throws Exception {
    repository = new TinyRepository(root);
  }

  @Test
  void a_test_whose_nodes_did_not_start_in_time_is_repeated() throws Exception {
    report("ATest", error(NODES_NOT_UP, CLUSTER_START));
    report(
        "BTest", error("Waited 180 s for node 2 to be ready: ", "testkit.TidemarkProcesses.start"));

    assertThat(repeatedClasses()).isEqualTo("ATest\nBTest\n");
  }

  @Test
  void a_timeout_after_the_start_or_a_node_that_exits_is_not_repeated() throws Exception {
    report("PassedTest", "");
    report("RestartTest", error(NODES_NOT_UP, "processes.ForkedCluster.awaitNodes"));
    report("ExitTest", error("node 1 exited unexpectedly", CLUSTER_START));

    assertThat(repeatedClasses()).isEmpty();
  }

  @Test
  void a_class_with_another_failure_beside_a_late_start_is_not_repeated() throws Exception {
    report("LossTest", error(NODES_NOT_UP, CLUSTER_START) + error("3 are lost", "LossTest.check"));

    assertThat(repeatedClasses()).isEmpty();
  }

  private String repeatedClasses() throws Exception {
    return repository.output(".ci/reports late-starts . core");
  }

  private void report(String testClass, String testCases) throws Exception {
    repository.write(
        "core/target/surefire-reports/TEST-" + testClass + ".xml",
        "<testsuite>\n" + testCases + "</testsuite>\n");
  }

  private static String error(String message, String method) {
    return """
      <testcase name="case">
        <error message="%s" type="java.lang.IllegalStateException"><![CDATA[%1$s
    \tat io.tidemark.%s(Source.java:1)
    ]]></error>
      </testcase>
    """
        .formatted(message, method);
  }
}
