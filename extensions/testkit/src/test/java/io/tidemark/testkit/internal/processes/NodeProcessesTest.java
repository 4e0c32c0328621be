package io.tidemark.testkit.internal.processes;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.List;
import org.junit.jupiter.api.Test;

class NodeProcessesTest {
  @Test
  void nodes_inherit_only_the_class_archive_options_of_their_parent() {
    assertEquals(
        List.of("-XX:SharedArchiveFile=classes.jsa", "-Xlog:cds=off"),
        NodeProcesses.classDataSharingOptions(
            List.of(
                "-Xmx1g",
                "-XX:SharedArchiveFile=classes.jsa",
                "-Xlog:cds=off",
                "-Dtidemark.home=here")));
  }

  @Test
  void a_garbage_collector_in_the_java_options_is_detected() {
    assertTrue(NodeProcesses.selectsGarbageCollector("-Xmx1g -XX:+UseZGC"));
    assertTrue(NodeProcesses.selectsGarbageCollector("-XX:+UseParallelGC"));
    assertFalse(NodeProcesses.selectsGarbageCollector("-XX:+UseStringDeduplication -Xlog:gc"));
    assertFalse(NodeProcesses.selectsGarbageCollector(null));
  }
}
