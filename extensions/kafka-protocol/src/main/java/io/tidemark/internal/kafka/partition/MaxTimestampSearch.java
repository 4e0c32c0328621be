package io.tidemark.internal.kafka.partition;

import io.tidemark.common.ErrorCode;
import io.tidemark.internal.broker.access.BrokerApi;
import io.tidemark.internal.protocol.replica.ListOffsetsRequest;
import io.tidemark.internal.protocol.replica.ListOffsetsResponse;
import io.tidemark.internal.security.Caller;
import java.util.function.Consumer;
import java.util.function.Function;

/**
 * Finds the record with the highest timestamp in a partition, for a Kafka ListOffsets request with
 * {@code MAX_TIMESTAMP} (KIP-734). Timestamps need not increase with offsets, and a replica can
 * only look up the first record at or after a given time. This class therefore repeats that lookup
 * in a binary search over time.
 */
record MaxTimestampSearch(
    BrokerApi broker,
    Caller caller,
    Function<Long, ListOffsetsRequest> requestForTimestamp,
    Consumer<ListOffsetsResponse> onResult) {
  void start() {
    broker.sendToReplica(
        caller, requestForTimestamp.apply(0L), first -> search(first, Long.MAX_VALUE));
  }

  /**
   * Halves the range in which the highest timestamp can lie, until the record is found or a lookup
   * fails.
   *
   * @param best the result with the highest timestamp so far
   * @param upperBound an upper bound on the timestamps in the partition
   */
  private void search(ListOffsetsResponse best, long upperBound) {
    if (best.offset() < 0 || best.timestamp() >= upperBound) {
      onResult.accept(best);
      return;
    }
    long middle = upperBound - (upperBound - best.timestamp()) / 2;
    broker.sendToReplica(
        caller,
        requestForTimestamp.apply(middle),
        result -> {
          if (result.error() == ErrorCode.NONE && result.offset() < 0) {
            search(best, middle - 1);
          } else {
            search(result, upperBound);
          }
        });
  }
}
