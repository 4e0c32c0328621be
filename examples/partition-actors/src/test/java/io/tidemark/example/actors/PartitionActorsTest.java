package io.tidemark.example.actors;

import static org.junit.jupiter.api.Assertions.assertLinesMatch;

import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class PartitionActorsTest {
  @Test
  void totals_include_every_order_before_and_after_a_node_stops(@TempDir Path directory)
      throws IOException {
    assertLinesMatch(
        List.of(
            "anna has spent 250 cents, .*",
            "ben has spent 250 cents, .*",
            "carla has spent 250 cents, .*",
            "dan has spent 250 cents, .*",
            "Node 3 has stopped.",
            "anna has spent 500 cents, .* on node [12].",
            "ben has spent 500 cents, .* on node [12].",
            "carla has spent 500 cents, .* on node [12].",
            "dan has spent 500 cents, .* on node [12]."),
        PartitionActors.run(directory));
  }
}
