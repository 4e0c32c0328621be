package io.tidemark.management.internal.monitor;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.tidemark.cluster.internal.hosting.Services;
import io.tidemark.cluster.internal.node.Node;
import io.tidemark.internal.entityjournal.IndexKey;
import io.tidemark.internal.entityjournal.JournalPartitions;
import io.tidemark.internal.entityjournal.JournalTopic;
import io.tidemark.internal.entityjournal.SerializedPayload;
import io.tidemark.internal.entityjournal.StoredEvent;
import io.tidemark.internal.entityjournal.StreamId;
import io.tidemark.internal.entityjournal.store.EventStore;
import io.tidemark.internal.protocol.TopicName;
import io.tidemark.internal.readers.ReaderId;
import io.tidemark.internal.readers.ReaderRequest.Register;
import io.tidemark.testkit.TidemarkTestKit;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

@Tag("long")
class ReaderWaitTest {
  @RegisterExtension
  private static final TidemarkTestKit TIDEMARK =
      TidemarkTestKit.singleNode().withSettings("tidemark.max-reader-wait = 40 s");

  @Test
  void the_status_names_a_reader_for_which_a_purge_has_waited_a_quarter_of_the_maximum() {
    JournalPartitions journal =
        Services.of(Node.of(TIDEMARK.node(1)))
            .journals()
            .of(new JournalTopic(TopicName.JOURNAL, 1));
    EventStore events = new EventStore(journal);
    var payload = new SerializedPayload(4, "", ByteBuffer.allocate(1));
    var event = new StoredEvent(1, 0, "", "", List.of(), payload, Optional.empty());
    ReaderId reader = IndexKey.type(StreamId.Kind.EVENTS, "Cart").readerId("outbox/forgotten");

    journal
        .updateReader(0, new Register(reader, 0))
        .thenCompose(
            done ->
                events.append("Cart|1", 0, List.of(events.encodeWrite("Cart|1", List.of(event)))))
        .thenCompose(done -> events.purge("Cart|1", "", /* dropsUnread= */ false))
        .toCompletableFuture()
        .join();

    ClusterMonitor monitor = ClusterMonitor.get(TIDEMARK.node(1));
    await()
        .atMost(Duration.ofSeconds(60))
        .untilAsserted(
            () ->
                assertThat(
                        monitor
                            .snapshot()
                            .toCompletableFuture()
                            .join()
                            .status()
                            .problems()
                            .toString())
                    .contains("tidemark reader retire --topic __journal outbox/forgotten"));
  }
}
