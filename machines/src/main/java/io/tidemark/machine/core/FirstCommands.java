package io.tidemark.machine.core;

import io.tidemark.common.ErrorCode;
import io.tidemark.protocol.ReadStreamRequest;
import io.tidemark.protocol.ReadStreamResponse;
import io.tidemark.standby.StateHost;
import io.tidemark.stream.StreamWalk;
import java.util.HashSet;
import java.util.Set;

/**
 * Reads back the command that first used an idempotency key. It keeps only the last result, because
 * the waiting commands continue after each read.
 */
final class FirstCommands {
  private static final int MAX_READS = 32;

  private final StateHost host;
  private final Set<Long> reading = new HashSet<>();

  /** Those of {@link #reading} that may start again after the next tick. */
  private final Set<Long> paused = new HashSet<>();

  private long lastOffset = -1;
  private ReadStreamResponse last;

  FirstCommands(StateHost host) {
    this.host = host;
  }

  /**
   * Returns null while the caller must wait.
   *
   * @throws CallFailure when the log has lost the record
   */
  KeyRecord find(long offset) {
    if (offset == lastOffset && last.error() == ErrorCode.NONE) {
      return KeyRecord.read(last.page().records().get(0).value());
    }
    if (offset == lastOffset) {
      throw new CallFailure(
          ErrorCode.MACHINE_UNAVAILABLE,
          "a command has already run with its idempotency key, and cannot be read from the log for a comparison: "
              + last.error());
    }
    if (offset < host.applied() && reading.size() < MAX_READS && reading.add(offset)) {
      StreamWalk one = new StreamWalk(offset, 0, 0, 1, Integer.MAX_VALUE);
      host.askLog(new ReadStreamRequest(host.partition(), one), it -> answered(offset, it));
    }
    return null;
  }

  private void answered(long offset, ReadStreamResponse response) {
    if (response.error().isRetriable()) {
      paused.add(offset);
    } else {
      reading.remove(offset);
      lastOffset = offset;
      last = response;
    }
  }

  void timePassed() {
    reading.removeAll(paused);
    paused.clear();
    lastOffset = -1;
    last = null;
  }
}
