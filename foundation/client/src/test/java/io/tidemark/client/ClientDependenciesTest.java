package io.tidemark.client;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.File;
import org.junit.jupiter.api.Test;

/**
 * An application that only produces and consumes must not get the server's libraries. This test
 * also ensures that the module's other tests show the client working without them.
 */
class ClientDependenciesTest {
  @Test
  void the_class_path_has_neither_persistence_nor_cluster_sharding() {
    String[] entries = System.getProperty("java.class.path").split(File.pathSeparator);

    assertThat(entries)
        .anyMatch(entry -> entry.contains("akka-actor"))
        .noneMatch(entry -> entry.contains("akka-persistence"))
        .noneMatch(entry -> entry.contains("akka-cluster-sharding"));
    assertThat(getClass().getResource("/io/tidemark/storage/TidemarkStorage.class")).isNull();
  }
}
