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
        MetadataSnapshotCodec.of(controller.image), controller.image.nextOffset());
  }

  @Test
  void a_metadata_image_survives_a_snapshot_round_trip() {
    controller.create("orders", 3, Map.of(TopicConfig.MIN_INSYNC_REPLICAS, "1"));
    controller.create("payments", 2, Map.of());
    controller.ask(new InitProducerId());
    controller.die(2);
    controller.leave(3);

    assertEquals(controller.image, loaded());
  }

  @Test
  void an_empty_metadata_image_survives_a_snapshot_round_trip() {
    MetadataImage empty = MetadataImage.EMPTY;

    assertEquals(empty, MetadataSnapshotCodec.load(MetadataSnapshotCodec.of(empty), 0));
  }

  @Test
  void a_controller_started_from_a_snapshot_removes_a_crashed_leader_from_the_isr() {
    PartitionId partition = controller.create("orders", 3, Map.of());
    MetadataImage image = loaded();

    controller.image = image;
    controller.send(new ControllerInput.Activated(2, image, image.nextOffset()));
    controller.die(controller.state(partition).leader());

    assertEquals(2, controller.state(partition).isr().size());
  }

  @Test
  void a_damaged_snapshot_is_rejected() {
    ByteBuffer content = MetadataSnapshotCodec.of(controller.image);
    content.put(content.limit() - 3, (byte) (content.get(content.limit() - 3) + 1));

    assertThrows(CorruptRecordException.class, () -> MetadataSnapshotCodec.load(content, 9));
  }
}
