package io.tidemark.internal.metadata;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.tidemark.internal.controller.ControllerFixture;
import io.tidemark.internal.controller.decision.ControllerInput;
import io.tidemark.internal.protocol.PartitionId;
import io.tidemark.internal.protocol.controller.ControllerRequest.InitProducerId;
import io.tidemark.internal.record.CorruptRecordException;
import java.nio.ByteBuffer;
import java.util.Map;
import org.junit.jupiter.api.Test;

/** An image's way into a snapshot of the metadata log and back (KIP-630). */
class MetadataSnapshotCodecTest {
  private final ControllerFixture controller = ControllerFixture.withBrokers(1, 2, 3);

  private MetadataImage loaded() {
    return MetadataSnapshotCodec.load(
        MetadataSnapshotCodec.encode(controller.image), controller.image.nextOffset());
  }

  @Test
  void a_metadata_image_survives_a_snapshot_round_trip() {
    controller.createTopic("orders", 3, Map.of(TopicConfig.MIN_INSYNC_REPLICAS, "1"));
    controller.createTopic("payments", 2, Map.of());
    controller.request(new InitProducerId());
    controller.reportCrash(2);
    controller.requestShutdown(3);

    assertEquals(controller.image, loaded());
  }

  @Test
  void an_empty_metadata_image_survives_a_snapshot_round_trip() {
    MetadataImage empty = MetadataImage.EMPTY;

    assertEquals(empty, MetadataSnapshotCodec.load(MetadataSnapshotCodec.encode(empty), 0));
  }

  @Test
  void a_controller_started_from_a_snapshot_removes_a_crashed_leader_from_the_isr() {
    PartitionId partition = controller.createTopic("orders", 3, Map.of());
    MetadataImage image = loaded();

    controller.image = image;
    controller.send(
        new ControllerInput.Activated(2, image, image.nextOffset(), /* wallClockMs= */ 0));
    controller.reportCrash(controller.state(partition).leader());

    assertEquals(2, controller.state(partition).isr().size());
  }

  @Test
  void a_damaged_snapshot_is_rejected() {
    ByteBuffer content = MetadataSnapshotCodec.encode(controller.image);
    content.put(content.limit() - 3, (byte) (content.get(content.limit() - 3) + 1));

    assertThrows(CorruptRecordException.class, () -> MetadataSnapshotCodec.load(content, 9));
  }
}
