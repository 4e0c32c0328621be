package io.tidemark.internal.metadata;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.tidemark.internal.controller.decision.MetadataBatchBuilder;
import io.tidemark.internal.log.VotersRecord;
import io.tidemark.internal.protocol.PartitionId;
import io.tidemark.internal.protocol.metadata.MetadataRecord;
import io.tidemark.internal.protocol.metadata.MetadataRecord.PartitionChanged;
import io.tidemark.internal.protocol.metadata.MetadataRecord.TopicCreated;
import io.tidemark.internal.protocol.metadata.PartitionState;
import io.tidemark.internal.record.RecordBatch;
import io.tidemark.internal.record.RecordBatches;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** Checks that records which exceed one batch of the metadata log still take effect together. */
class MetadataTransactionTest {
  private static final UUID TOPIC = new UUID(1, 1);

  private MetadataImage image = MetadataImage.EMPTY;

  private static List<MetadataRecord> creationOfLargestTopic() {
    List<Integer> replicas = IntStream.range(0, 10).mapToObj(id -> 1_000_000_000 + id).toList();
    var state = new PartitionState(replicas, replicas, List.of(), replicas.get(0), 0, 0, false);
    List<MetadataRecord> records = new ArrayList<>();
    records.add(new TopicCreated("orders", TOPIC, Map.of()));
    for (int number = 0; number < 1_000; number++) {
      records.add(new PartitionChanged(new PartitionId(TOPIC, number), state));
    }
    return records;
  }

  private static List<RecordBatch> encode(List<MetadataRecord> records, int maxRecords) {
    return RecordBatches.parse(MetadataBatchCodec.encodeBatches(records, maxRecords, 0));
  }

  private MetadataChange applyAtLogEnd(ByteBuffer encoded) {
    ByteBuffer batch = ByteBuffer.allocate(encoded.remaining()).put(encoded).flip();
    batch.putLong(0, image.nextOffset());
    MetadataChange change = MetadataBatchCodec.applyBatches(image, batch, Long.MAX_VALUE);
    image = change.after();
    return change;
  }

  @Test
  void records_are_divided_into_batches_by_their_number_and_by_their_size() {
    List<MetadataRecord> records = creationOfLargestTopic();

    assertThat(encode(records, 400)).map(RecordBatch::recordCount).containsExactly(400, 400, 201);
    assertThat(encode(records, Integer.MAX_VALUE))
        .hasSize(2)
        .allMatch(batch -> batch.sizeInBytes() <= MetadataBatchCodec.MAX_BATCH_BYTES);
  }

  @Test
  void a_topic_appears_with_all_of_its_partitions_when_the_last_batch_is_applied() {
    List<RecordBatch> batches = encode(creationOfLargestTopic(), 400);

    applyAtLogEnd(batches.get(0).buffer());
    MetadataChange unfinished = applyAtLogEnd(batches.get(1).buffer());
    MetadataChange finished = applyAtLogEnd(batches.get(2).buffer());

    assertThat(unfinished.partitions()).isEmpty();
    assertThat(unfinished.after().topicsByName()).isEmpty();
    assertThat(finished.partitions()).hasSize(1_000);
    assertThat(image.requireTopic("orders").partitions()).isEqualTo(1_000);
    assertThat(image.nextOffset()).isEqualTo(1_001);
  }

  @Test
  void a_record_of_the_quorum_aborts_the_transaction_and_a_retry_creates_the_topic() {
    applyAtLogEnd(encode(creationOfLargestTopic(), 400).get(0).buffer());

    applyAtLogEnd(VotersRecord.createBatch(List.of()));
    encode(creationOfLargestTopic(), 400).forEach(batch -> applyAtLogEnd(batch.buffer()));

    assertThat(image.requireTopic("orders").partitions()).isEqualTo(1_000);
    assertThat(image.nextOffset()).isEqualTo(400 + 1 + 1_001);
  }

  @Test
  void a_record_that_no_batch_can_hold_is_refused_before_it_changes_the_metadata() {
    var changes = new MetadataBatchBuilder(image);
    var huge = new TopicCreated("x".repeat(MetadataBatchCodec.MAX_BATCH_BYTES), TOPIC, Map.of());

    assertThatThrownBy(() -> changes.add(huge)).hasMessageContaining("may have only 196608");
    assertThat(changes.isEmpty()).isTrue();
  }
}
