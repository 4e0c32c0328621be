package io.tidemark.internal.kafka;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.tidemark.cluster.internal.FreePorts;
import io.tidemark.testkit.TidemarkTestKit;
import java.io.IOException;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.message.ProduceRequestData;
import org.apache.kafka.common.message.RequestHeaderData;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.apache.kafka.common.requests.RequestUtils;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

@Tag("long")
class ManyProducersTest {
  private static final int PORT = FreePorts.find(1).get(0);
  private static final short VERSION = 7;
  private static final int PRODUCERS = 16;
  private static final int RECORDS = 6;

  @RegisterExtension
  static final TidemarkTestKit KIT =
      TidemarkTestKit.singleNode()
          .withSettings("tidemark { kafka.port = %s, memory = 16 MiB }".formatted(PORT));

  private static <T> T await(CompletionStage<T> stage) throws Exception {
    return stage.toCompletableFuture().get(1, TimeUnit.MINUTES);
  }

  private static byte[] withoutAcks(int producer, int number) {
    // A small batch could overtake a large one that has found no room.
    byte[] value = new byte[number % 2 == 0 ? 900_000 : 1];
    var record = new SimpleRecord(new byte[] {(byte) producer, (byte) number}, value);
    var partition =
        new ProduceRequestData.PartitionProduceData()
            .setRecords(MemoryRecords.withRecords(Compression.NONE, record));
    var request = new ProduceRequestData().setAcks((short) 0);
    request
        .topicData()
        .add(
            new ProduceRequestData.TopicProduceData()
                .setName("orders")
                .setPartitionData(List.of(partition)));
    var header = new RequestHeaderData().setRequestApiVersion(VERSION);
    ByteBuffer bytes = RequestUtils.serialize(header, (short) 1, request, VERSION);
    return ByteBuffer.allocate(Integer.BYTES + bytes.remaining())
        .putInt(bytes.remaining())
        .put(bytes)
        .array();
  }

  private static Void writeAndLeave(int producer) throws IOException {
    try (Socket socket = new Socket("127.0.0.1", PORT)) {
      for (int number = 0; number < RECORDS; number++) {
        socket.getOutputStream().write(withoutAcks(producer, number));
      }
    }
    return null;
  }

  @Test
  void acks_0_producers_that_exceed_the_leaders_memory_lose_no_records_and_keep_their_order()
      throws Exception {
    KIT.createTopic("orders", 1);
    var reader = await(KIT.client().reader("orders", 0));
    var threads = Executors.newCachedThreadPool();

    threads.invokeAll(
        IntStream.range(0, PRODUCERS)
            .<Callable<Void>>mapToObj(i -> () -> writeAndLeave(i))
            .toList());
    threads.shutdown();

    Awaitility.await()
        .atMost(30, TimeUnit.SECONDS)
        .untilAsserted(() -> assertEquals(PRODUCERS * RECORDS, await(reader.latest())));
    int[] next = new int[PRODUCERS];
    await(
        reader
            .source(0, PRODUCERS * RECORDS)
            .map(it -> it.key().slice())
            .runForeach(key -> assertEquals(next[key.get(0)]++, key.get(1)), KIT.system()));
  }
}
