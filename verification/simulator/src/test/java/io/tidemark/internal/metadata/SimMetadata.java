package io.tidemark.internal.metadata;

import io.tidemark.internal.log.QuorumLogSnapshot;
import io.tidemark.internal.protocol.metadata.MetadataRecord;
import io.tidemark.internal.record.RecordBatch;
import java.nio.ByteBuffer;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;

/**
 * Decodes the records and snapshots of the cluster's metadata log for the simulator. Decoded
 * records are cached, because every simulated node reads the same log, and decoding it once per
 * node would dominate the running time. Any feature level is accepted here, because {@code
 * RollingUpgradeWorkload} stops the simulated nodes whose builds do not support it.
 */
public final class SimMetadata {
  private final Map<ByteBuffer, MetadataRecord> decoded = new HashMap<>();

  public MetadataRecord decode(byte[] record) {
    return decoded.computeIfAbsent(
        ByteBuffer.wrap(record), it -> MetadataRecordCodec.decode(record));
  }

  /** Returns whether the snapshot contains the same metadata as the image. */
  public boolean isSnapshotOf(MetadataImage image, QuorumLogSnapshot snapshot) {
    MetadataImage loaded =
        MetadataSnapshotCodec.load(snapshot.content(), snapshot.endOffset(), this::decode);
    return loaded.nextOffset() == image.nextOffset()
        && Objects.equals(loaded.clusterId(), image.clusterId())
        && loaded.brokers().equals(image.brokers())
        && loaded.topicsByName().equals(image.topicsByName())
        && loaded.partitions().equals(image.partitions())
        && loaded.backups().equals(image.backups())
        && loaded.nodes().equals(image.nodes())
        && loaded.features().equals(image.features())
        && loaded.nextProducerId() == image.nextProducerId();
  }

  /** Returns the metadata that results from applying one batch to the image. */
  public MetadataImage apply(MetadataImage image, RecordBatch batch) {
    return MetadataBatchCodec.applyBatches(image, batch.buffer(), Long.MAX_VALUE, this::decode)
        .after();
  }
}
