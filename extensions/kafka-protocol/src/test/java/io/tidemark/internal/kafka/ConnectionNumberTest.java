package io.tidemark.internal.kafka;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;

import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.message.EndTxnRequestData;
import org.apache.kafka.common.message.ProduceRequestData;
import org.apache.kafka.common.message.ProduceRequestData.PartitionProduceData;
import org.apache.kafka.common.message.ProduceRequestData.TopicProduceData;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.apache.kafka.common.requests.AbstractRequest;
import org.apache.kafka.common.requests.EndTxnRequest;
import org.apache.kafka.common.requests.ProduceRequest;
import org.junit.jupiter.api.Test;

class ConnectionNumberTest {
  private static final AbstractRequest END =
      new EndTxnRequest.Builder(new EndTxnRequestData(), /* isTransactionV2Enabled= */ false)
          .build((short) 3);

  private final ConnectionNumber number = new ConnectionNumber(new AtomicLong()::incrementAndGet);

  private static AbstractRequest batch(int partition, int sequence) {
    var records =
        MemoryRecords.withTransactionalRecords(
            Compression.NONE, 7, (short) 0, sequence, new SimpleRecord(new byte[1]));
    var write = new PartitionProduceData().setIndex(partition).setRecords(records);
    var request = new ProduceRequestData().setTransactionalId("payments");
    request.topicData().add(new TopicProduceData().setName("t").setPartitionData(List.of(write)));
    return new ProduceRequest(request, (short) 9);
  }

  @Test
  void a_retry_after_the_response_keeps_the_number() {
    long first = number.assignTo(END);
    number.handleResponse(/* requestsInFlight= */ 0, () -> false);

    assertEquals(first, number.assignTo(END));
  }

  @Test
  void each_copy_of_an_unanswered_request_gets_a_new_number() {
    assertEquals(
        List.of(1L, 2L, 3L),
        List.of(number.assignTo(END), number.assignTo(END), number.assignTo(END)));
  }

  @Test
  void a_copy_that_was_waiting_in_the_socket_when_the_response_was_sent_gets_a_new_number() {
    long first = number.assignTo(END);
    number.handleResponse(/* requestsInFlight= */ 0, () -> true);

    assertNotEquals(first, number.assignTo(END));
  }

  @Test
  void pipelined_batches_keep_the_number_until_an_unanswered_batch_is_repeated() {
    long first = number.assignTo(batch(0, 0));
    assertEquals(first, number.assignTo(batch(0, 1)));
    assertEquals(first, number.assignTo(batch(1, 0)));
    number.handleResponse(/* requestsInFlight= */ 2, () -> false);

    assertEquals(first, number.assignTo(batch(0, 0)));
    assertNotEquals(first, number.assignTo(batch(0, 1)));
  }

  @Test
  void with_too_many_unanswered_requests_the_oldest_is_forgotten() {
    for (int sequence = 0; sequence <= ConnectionNumber.MAX_REMEMBERED; sequence++) {
      number.assignTo(batch(0, sequence));
    }

    assertEquals(1, number.assignTo(batch(0, 0)));
    assertEquals(2, number.assignTo(batch(0, 2)));
  }
}
