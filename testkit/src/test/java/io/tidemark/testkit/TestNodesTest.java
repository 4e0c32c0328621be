package io.tidemark.testkit;

import static org.junit.jupiter.api.Assertions.assertEquals;

import com.typesafe.config.ConfigFactory;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class TestNodesTest {
  @Test
  void a_port_in_the_settings_is_that_of_node_1_and_the_others_follow_it() {
    TestNodes nodes =
        new TestNodes(
            Path.of("unused"), 3, ConfigFactory.parseString("tidemark.kafka.port = 9092"));

    assertEquals(
        List.of(9092, 9093, 9094),
        Stream.of(1, 2, 3).map(id -> nodes.config(id).getInt("tidemark.kafka.port")).toList());
  }
}
