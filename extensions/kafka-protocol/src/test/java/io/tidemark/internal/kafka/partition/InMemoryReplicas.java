package io.tidemark.internal.kafka.partition;

import io.tidemark.common.ErrorCode;
import io.tidemark.internal.broker.access.BrokerApi;
import io.tidemark.internal.metadata.MetadataImage;
import io.tidemark.internal.protocol.PartitionId;
import io.tidemark.internal.protocol.metadata.MetadataRecord;
import io.tidemark.internal.protocol.metadata.PartitionState;
import io.tidemark.internal.protocol.replica.FetchRequest;
import io.tidemark.internal.protocol.replica.FetchResponse;
import io.tidemark.internal.protocol.replica.Fetcher;
import io.tidemark.internal.record.FileRegion;
import io.tidemark.internal.replication.ReadableRange;
import java.lang.reflect.Proxy;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.function.Consumer;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;

/**
 * A broker with the one topic "orders", which responds to fetches on the calling thread, and counts
 * them. Each batch has one record, and {@link #BATCH_BYTES} bytes.
 */
final class InMemoryReplicas {
  static final int BATCH_BYTES = batchAt(0).remaining();
  static final UUID TOPIC = new UUID(3, 4);

  final List<FetchRequest> reads = new ArrayList<>();
  final List<Runnable> timers = new ArrayList<>();
  boolean allowsReads = true;

  /** Whether records are returned as file regions if the request allows that. */
  boolean usesFileRegions;

  private final Map<Integer, ReadableRange> ranges = new HashMap<>();
  private final Map<Runnable, Integer> waits = new HashMap<>();
  private MetadataImage image = MetadataImage.EMPTY;

  InMemoryReplicas(int partitions) {
    apply(new MetadataRecord.TopicCreated("orders", TOPIC, Map.of()));
    var state = new PartitionState(List.of(1), List.of(1), List.of(), 1, 0, 0, false);
    for (int i = 0; i < partitions; i++) {
      apply(new MetadataRecord.PartitionChanged(new PartitionId(TOPIC, i), state));
      ranges.put(i, new ReadableRange(0, true, 0, 0, 0));
    }
  }

  private static ByteBuffer batchAt(long offset) {
    return MemoryRecords.withRecords(offset, Compression.NONE, new SimpleRecord(new byte[100]))
        .buffer();
  }

  void apply(MetadataRecord change) {
    image = image.apply(image.nextOffset(), change);
  }

  void append(int partition, int batches) {
    ReadableRange old = ranges.get(partition);
    long end = old.highWatermark() + batches;
    change(
        partition,
        new ReadableRange(old.leaderEpoch(), old.isLeader(), old.startOffset(), end, end));
  }

  void change(int partition, ReadableRange range) {
    ranges.put(partition, range);
    for (Runnable onChange : List.copyOf(waits.keySet())) {
      if (waits.remove(onChange, partition)) {
        onChange.run();
      }
    }
  }

  int waitCount() {
    return waits.size();
  }

  @SuppressWarnings("unchecked")
  BrokerApi broker() {
    return (BrokerApi)
        Proxy.newProxyInstance(
            BrokerApi.class.getClassLoader(),
            new Class<?>[] {BrokerApi.class},
            (_, method, arguments) ->
                switch (method.getName()) {
                  case "image" -> image;
                  case "allows" -> allowsReads;
                  case "readableRange" -> ranges.get(((PartitionId) arguments[0]).partition());
                  case "awaitChange" ->
                      awaitChange((PartitionId) arguments[0], (Runnable) arguments[3]);
                  case "schedule" -> schedule((Runnable) arguments[1]);
                  case "sendToReplica" -> {
                    ((Consumer<Object>) arguments[2]).accept(read((FetchRequest) arguments[1]));
                    yield null;
                  }
                  default -> throw new UnsupportedOperationException(method.getName());
                });
  }

  private Runnable awaitChange(PartitionId id, Runnable onChange) {
    waits.put(onChange, id.partition());
    return () -> waits.remove(onChange);
  }

  private Runnable schedule(Runnable task) {
    timers.add(task);
    return () -> timers.remove(task);
  }

  private FetchResponse read(FetchRequest request) {
    reads.add(request);
    ReadableRange range = ranges.get(request.partition().partition());
    if (!allowsReads) {
      return FetchResponse.failed(ErrorCode.TOPIC_AUTHORIZATION_FAILED, -1, -1);
    }
    if (request.leaderEpoch() < range.leaderEpoch()) {
      return FetchResponse.failed(ErrorCode.FENCED_LEADER_EPOCH, 2, range.leaderEpoch());
    }
    long count =
        Math.min(
            range.highWatermark() - request.fetchOffset(),
            Math.max(1, request.maxBytes() / BATCH_BYTES));
    ByteBuffer records = ByteBuffer.allocate((int) count * BATCH_BYTES);
    for (long i = 0; i < count; i++) {
      records.put(batchAt(request.fetchOffset() + i));
    }
    FetchResponse empty =
        FetchResponse.of(range.highWatermark(), range.startOffset(), 1, range.leaderEpoch());
    if (usesFileRegions && count > 0 && ((Fetcher.Consumer) request.fetcher()).zeroCopy()) {
      return empty.withRegions(List.of(new FileRegion((_, _, _) -> 0, 0, records.capacity())));
    }
    return empty.withRecords(records.flip());
  }
}
