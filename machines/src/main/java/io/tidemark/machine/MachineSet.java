package io.tidemark.machine;

import io.tidemark.client.core.GapHeader;
import io.tidemark.client.internal.SessionClient;
import io.tidemark.cluster.internal.Declaration;
import io.tidemark.common.ErrorCode;
import io.tidemark.common.Header;
import io.tidemark.machine.core.MachineCall;
import io.tidemark.machine.core.MachineRecords;
import io.tidemark.machine.internal.TypeLogic;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * All machines of one type. Thread-safe.
 *
 * @param <S> type of the state
 */
public final class MachineSet<S> {
  private final TypeLogic<?> logic;
  private final MachineCalls calls;
  private final Duration timeout;

  MachineSet(
      TypeLogic<?> logic, SessionClient client, @Nullable Declaration declared, Duration timeout) {
    this.logic = logic;
    this.calls = new MachineCalls(logic, client, declared);
    this.timeout = timeout;
  }

  /**
   * Returns a machine. Each ID has one, which has the empty state until its first event. Its calls
   * time out after {@code tidemark.client.api-timeout}.
   *
   * @param id 1 to 1,000 characters
   */
  public MachineRef<S> refFor(String id) {
    return new MachineRef<>(calls, MachineCall.checked("machine ID", id), timeout);
  }

  /**
   * Reads a record of the type's topic. The key of an event is its machine's ID in UTF-8.
   *
   * @return empty for the other records, such as snapshots, timers and sessions
   * @throws IllegalArgumentException when the type does not know the event, or cannot read it
   * @throws MachineException with {@code OFFSET_OUT_OF_RANGE} when compaction has removed records
   *     next to this one, which the reader has not seen. They may have been events. This happens
   *     only to a reader that is further behind than {@link MachineType#withEventRetention the
   *     retention}, and only Tidemark's own consumers and readers notice it
   */
  public Optional<Object> eventOf(@Nullable ByteBuffer value, List<Header> headers) {
    String gap = GapHeader.textIn(headers);
    if (gap != null) {
      throw new MachineException(
          ErrorCode.OFFSET_OUT_OF_RANGE,
          false,
          "This reader may have missed events of type '%s': %s. Raise withEventRetention, or accept the gap with remainingEventOf"
              .formatted(logic.name(), gap));
    }
    return remainingEventOf(value, headers);
  }

  /** Like {@link #eventOf}, for a reader that accepts gaps. */
  public Optional<Object> remainingEventOf(@Nullable ByteBuffer value, List<Header> headers) {
    return Optional.ofNullable(MachineRecords.eventOf(value, headers)).map(logic::decodeEvent);
  }
}
