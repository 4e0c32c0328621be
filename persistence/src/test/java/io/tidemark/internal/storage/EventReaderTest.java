package io.tidemark.internal.storage;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;

import akka.actor.testkit.typed.javadsl.ActorTestKit;
import akka.actor.testkit.typed.javadsl.TestProbe;
import akka.actor.typed.ActorRef;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests {@link LocalStorage#eventReader}, which reads stored events without their actor. */
class EventReaderTest {
  @ParameterizedTest
  @ValueSource(strings = {"each-commit", "os"})
  void serialized_events_are_read_from_a_sequence_number_until_the_visitor_stops(String flushPolicy)
      throws Exception {
    ActorTestKit kit = ActorTestKit.create(TestConfig.withJournal(flushPolicy));
    try {
      ActorRef<Counter.Command> counter =
          kit.spawn(Counter.create("a", "tidemark.journal." + flushPolicy));
      TestProbe<Long> probe = kit.createTestProbe();
      for (int i = 1; i <= 10; i++) {
        counter.tell(new Counter.Add("v" + i, probe.ref()));
        probe.receiveMessage();
      }
      List<String> read = new ArrayList<>();

      LocalStorage.get(kit.system())
          .eventReader()
          .read(
              "a",
              4,
              (sequenceNr, payload) -> {
                read.add(sequenceNr + "=" + UTF_8.decode(payload));
                return sequenceNr < 6;
              });

      assertEquals(List.of("4=v4", "5=v5", "6=v6"), read);
    } finally {
      kit.shutdownTestKit();
    }
  }
}
