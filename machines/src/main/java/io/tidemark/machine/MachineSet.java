package io.tidemark.machine;

import akka.NotUsed;
import akka.actor.typed.ActorSystem;
import akka.annotation.ApiMayChange;
import akka.stream.javadsl.Source;
import io.tidemark.client.internal.core.consumer.CompactionGapHeader;
import io.tidemark.client.internal.session.SessionClient;
import io.tidemark.cluster.internal.hosting.TopicDeclaration;
import io.tidemark.common.ErrorCode;
import io.tidemark.common.Header;
import io.tidemark.machine.internal.MachineTypeLogic;
import io.tidemark.machine.internal.RuntimeRequestSender;
import io.tidemark.machine.internal.StartedMachineType;
import io.tidemark.machine.internal.core.model.MachineCall;
import io.tidemark.machine.internal.core.model.MachineRecords;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * All machines of one type. Thread-safe.
 *
 * @param <S> type of the state
 */
public final class MachineSet<E, S> {
  static {
    StartedMachineType.setReader(set -> ((MachineSet<?, ?>) set).type);
  }

  private final StartedMachineType type;
  private final MachineTypeLogic<?> logic;
  private final MachineRequestSender calls;
  private final Duration timeout;

  MachineSet(
      ActorSystem<?> system,
      MachineTypeLogic<?> logic,
      SessionClient client,
      @Nullable TopicDeclaration declared,
      Duration timeout) {
    this.type =
        new StartedMachineType(
            system,
            logic,
            declared,
            new RuntimeRequestSender(client::call, timeout, MachineException::new));
    this.logic = logic;
    this.calls = new MachineRequestSender(logic, client, declared);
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

  /** Emits all IDs of a list; see {@link #list(String, String, String)}. */
  @ApiMayChange
  public Source<String, NotUsed> list(String name) {
    return list(name, "", "");
  }

  /**
   * Emits the IDs of the machines in a {@link MachineType#withList list}, in the order of {@link
   * String#compareTo}. It reads pages as the stream demands them, and loads no machine. Each page
   * is linearizable for its partition, but the whole is no snapshot. It emits each ID at most once,
   * and misses none that stays in the list meanwhile.
   *
   * <p>Each page waits up to {@code tidemark.client.api-timeout} for a leader, or for the list's
   * fill. Then the stream fails with {@link MachineException}. It fails at once if a leader's code
   * lacks the list, or if its fill fails.
   *
   * @param prefix only IDs that begin with it; null or empty for all
   * @param afterId only IDs above it, such as the last one of an earlier call; null or empty for
   *     all
   * @throws IllegalArgumentException when the type has no such list, or a text could be no ID
   */
  @ApiMayChange
  public Source<String, NotUsed> list(
      String name, @Nullable String prefix, @Nullable String afterId) {
    if (!logic.lists().containsKey(name)) {
      throw new IllegalArgumentException(
          "machine type '%s' has no list '%s', only %s; declare it with withList"
              .formatted(logic.name(), name, new TreeSet<>(logic.lists().keySet())));
    }
    return new MachineListReader(type, name, bound("prefix", prefix), bound("machine ID", afterId))
        .source();
  }

  private static String bound(String what, @Nullable String text) {
    return text == null || text.isEmpty() ? "" : MachineCall.checked(what, text);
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
  public Optional<E> eventOf(@Nullable ByteBuffer value, List<Header> headers) {
    String gap = CompactionGapHeader.textIn(headers);
    if (gap != null) {
      throw new MachineException(
          ErrorCode.OFFSET_OUT_OF_RANGE,
          false,
          "This reader may have missed events of type '%s': %s. Raise withEventRetention, or accept the gap with eventOfIgnoringGaps"
              .formatted(logic.name(), gap));
    }
    return eventOfIgnoringGaps(value, headers);
  }

  /** Like {@link #eventOf}, for a reader that accepts gaps. */
  @SuppressWarnings("unchecked") // Only classes that were registered with onEvent are decoded.
  public Optional<E> eventOfIgnoringGaps(@Nullable ByteBuffer value, List<Header> headers) {
    return Optional.ofNullable(MachineRecords.eventOf(value, headers))
        .map(event -> (E) logic.decodeEvent(event));
  }
}
