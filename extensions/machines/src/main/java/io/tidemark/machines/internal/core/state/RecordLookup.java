package io.tidemark.machines.internal.core.state;

import static java.util.concurrent.TimeUnit.SECONDS;

import io.tidemark.common.ErrorCode;
import io.tidemark.internal.format.StreamWalk;
import io.tidemark.internal.protocol.replica.ReadStreamRequest;
import io.tidemark.internal.protocol.replica.ReadStreamResponse;
import io.tidemark.internal.standby.ReplicatedStateContext;
import io.tidemark.machines.internal.core.model.MachineFailure;
import io.tidemark.machines.internal.core.model.MachineRecords;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Reads committed log records by offset for a request that a partition's leader is executing, such
 * as an operator's request to discard failed work. The leader must not block on I/O, so the first
 * lookup only starts the reads. The request is executed again later, and then finds the records
 * here. Records that nobody collects within a second are dropped.
 */
public final class RecordLookup {
  private static final long RETENTION_NANOS = SECONDS.toNanos(1);

  private static final class Lookup {
    /** The log's response, or null while the read is in flight. */
    @Nullable ReadStreamResponse response;

    long lastUsedNanos;
  }

  private final ReplicatedStateContext context;
  private final Map<Long, Lookup> byOffset = new HashMap<>();

  public RecordLookup(ReplicatedStateContext context) {
    this.context = context;
  }

  /**
   * Returns the values of the records at these offsets if all have been read. Otherwise it starts
   * the missing reads and returns null, and the caller must try again later.
   *
   * @throws MachineFailure if a record cannot be read
   */
  public @Nullable List<ByteBuffer> tryRead(List<Long> offsets) {
    List<Lookup> lookups =
        offsets.stream().map(it -> byOffset.computeIfAbsent(it, this::startRead)).toList();
    lookups.forEach(it -> it.lastUsedNanos = context.nowNanos());
    List<ReadStreamResponse> responses = new ArrayList<>(lookups.size());
    for (Lookup lookup : lookups) {
      if (lookup.response == null) {
        return null;
      }
      responses.add(lookup.response);
    }
    offsets.forEach(byOffset::remove);
    return responses.stream().map(RecordLookup::valueOf).toList();
  }

  private Lookup startRead(long offset) {
    Lookup lookup = new Lookup();
    StreamWalk walk = MachineRecords.singleRecordWalk(offset);
    context.sendToLocalReplica(
        new ReadStreamRequest(context.partition(), walk),
        response -> {
          lookup.response = response;
          lookup.lastUsedNanos = context.nowNanos();
        });
    return lookup;
  }

  private static ByteBuffer valueOf(ReadStreamResponse response) {
    if (response.error() != ErrorCode.NONE) {
      throw new MachineFailure(
          ErrorCode.MACHINE_UNAVAILABLE,
          "the leader cannot read the work from its log (%s); try again later"
              .formatted(response.error()));
    }
    return response.page().records().get(0).requireValue();
  }

  /** Drops the records that no request has collected within a second. */
  public void handleTimePassed() {
    byOffset
        .values()
        .removeIf(
            it -> it.response != null && context.nowNanos() - it.lastUsedNanos > RETENTION_NANOS);
  }
}
