package io.tidemark.interop;

import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.cluster.internal.FreePorts;
import io.tidemark.processes.ForkedJava;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Needs the module's jar, in which Kafka's classes have other names: run it with {@code verify}.
 */
@Tag("long")
class EmbeddedPortTest {
  @Test
  void an_application_that_embeds_the_kafka_port_can_use_its_own_older_kafka_client()
      throws Exception {
    KafkaTools.classPath();
    List<Integer> ports = FreePorts.find(2);
    List<String> printed =
        Program.java(
                Program.SMALL,
                "target/clients/connector/*:" + ForkedJava.productionClassPath(),
                Program.words(
                    "kafka/programs/ConnectorApplication.java %s %s %s",
                    ports.get(0), ports.get(1), Program.directory("embedded")))
            .result();
    assertTrue(
        printed.stream().anyMatch(it -> it.matches("client 3\\S+ read \\[a, b, c]")),
        printed::toString);
  }
}
