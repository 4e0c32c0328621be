package io.tidemark.internal.kafka.partition;

import io.tidemark.internal.record.FileRegion;
import java.io.IOException;
import java.util.List;
import org.apache.kafka.common.network.TransferableChannel;
import org.apache.kafka.common.record.internal.DefaultRecordsSend;
import org.apache.kafka.common.record.internal.TransferableRecords;

/**
 * Presents byte ranges of log files as the records of a Kafka Fetch response, so that they can be
 * transferred to the socket without being copied to the heap.
 */
record FileRegionRecords(List<FileRegion> regions) implements TransferableRecords {
  @Override
  public int sizeInBytes() {
    return FileRegion.totalBytes(regions);
  }

  @Override
  public DefaultRecordsSend<FileRegionRecords> toSend() {
    return new DefaultRecordsSend<>(this);
  }

  @Override
  public int writeTo(TransferableChannel channel, int writtenBytes, int remainingBytes)
      throws IOException {
    return FileRegion.transfer(regions, writtenBytes, channel::transferFrom);
  }
}
