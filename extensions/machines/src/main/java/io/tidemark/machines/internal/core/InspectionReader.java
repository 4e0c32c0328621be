package io.tidemark.machines.internal.core;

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
import io.tidemark.machines.internal.core.model.MachineRecords;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Reads a partition's log asynchronously for an operator who inspects a state machine or its failed
 * work. An exception in one of the callbacks is caught, as it is for a query, so that it fails only
 * the operator's request and not the whole partition.
 *
 * @param context gives access to the replica's log and error handling
 * @param respond sends the serialized reply to the operator, which completes the request
 */
record InspectionReader(ReplicatedStateContext context, Consumer<@Nullable ByteBuffer> respond) {
  private static final int FETCH_BYTES = 64 << 10;

  /**
   * Runs a part of the inspection in such a way that an exception fails only the operator's
   * request.
   */
  void runGuarded(Runnable code) {
    context.runQueryStep(respond, it -> code.run());
  }

  /**
   * Reads the record at an offset. If the read fails, the callback receives null and the error
   * code.
   */
  void readRecord(long offset, BiConsumer<@Nullable Record, ErrorCode> callback) {
    StreamWalk walk = MachineRecords.singleRecordWalk(offset);
    context.sendToLocalReplica(
        new ReadStreamRequest(context.partition(), walk),
        it ->
            runGuarded(
                () ->
                    callback.accept(
                        it.error() == ErrorCode.NONE ? it.page().records().get(0) : null,
                        it.error())));
  }

  /**
   * Reads record batches, beginning with the one that contains the offset. If the read fails, the
   * callback receives an empty list.
   */
  void fetchBatches(long offset, Consumer<List<RecordBatch>> callback) {
    context.sendToLocalReplica(
        FetchRequest.forConsumer(context.partition(), -1, offset, 0, FETCH_BYTES),
        it -> runGuarded(() -> callback.accept(intactBatches(it))));
  }

  /**
   * Returns the fetched batches before the first one with a wrong checksum, or none if the response
   * cannot be parsed.
   */
  private static List<RecordBatch> intactBatches(FetchResponse response) {
    try {
      return RecordBatches.parse(response.records().duplicate()).stream()
          .takeWhile(RecordBatch::checksumMatches)
          .toList();
    } catch (CorruptRecordException e) {
      return List.of();
    }
  }
}
