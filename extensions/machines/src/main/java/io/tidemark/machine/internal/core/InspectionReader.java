package io.tidemark.machine.internal.core;

import io.tidemark.common.ErrorCode;
import io.tidemark.internal.format.StreamWalk;
import io.tidemark.internal.protocol.replica.FetchRequest;
import io.tidemark.internal.protocol.replica.FetchResponse;
import io.tidemark.internal.protocol.replica.ReadStreamRequest;
import io.tidemark.internal.record.CorruptRecordException;
import io.tidemark.internal.record.Record;
import io.tidemark.internal.record.RecordBatch;
import io.tidemark.internal.record.RecordBatches;
import io.tidemark.internal.standby.ReplicatedStateContext;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.function.BiConsumer;
import java.util.function.Consumer;

/**
 * Reads a partition's log asynchronously for an operator who inspects a state machine or its failed
 * work. An exception in one of the callbacks is caught, as it is for a query, so that it fails only
 * the operator's request and not the whole partition.
 *
 * @param host gives access to the replica's log and error handling
 * @param answer sends the serialized reply to the operator, which completes the request
 */
record InspectionReader(ReplicatedStateContext host, Consumer<ByteBuffer> answer) {
  private static final int FETCH_BYTES = 64 << 10;

  void step(Runnable code) {
    host.runQuery(answer, it -> code.run());
  }

  /** Reads one record. The callback receives null together with any error. */
  void read(long offset, BiConsumer<Record, ErrorCode> then) {
    StreamWalk one = new StreamWalk(offset, 0, 0, 1, Integer.MAX_VALUE);
    host.askLog(
        new ReadStreamRequest(host.partition(), one),
        it ->
            step(
                () ->
                    then.accept(
                        it.error() == ErrorCode.NONE ? it.page().records().get(0) : null,
                        it.error())));
  }

  /**
   * Reads some batches, beginning with the one that contains the offset, or none after an error.
   */
  void fetch(long offset, Consumer<List<RecordBatch>> then) {
    host.askLog(
        FetchRequest.reader(host.partition(), -1, offset, 0, FETCH_BYTES),
        it -> step(() -> then.accept(intactBatches(it))));
  }

  private static List<RecordBatch> intactBatches(FetchResponse response) {
    try {
      return RecordBatches.list(response.records().duplicate()).stream()
          .takeWhile(RecordBatch::checksumMatches)
          .toList();
    } catch (CorruptRecordException e) {
      return List.of();
    }
  }
}
