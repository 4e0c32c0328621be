package io.tidemark.machines;

import akka.NotUsed;
import akka.actor.typed.ActorSystem;
import akka.annotation.ApiMayChange;
import akka.stream.javadsl.Source;
import io.tidemark.client.internal.core.consumer.CompactionGapHeader;
import io.tidemark.client.internal.session.SessionClient;
import io.tidemark.cluster.internal.hosting.TopicDeclaration;
import io.tidemark.common.ErrorCode;
import io.tidemark.common.Header;
import io.tidemark.machines.internal.MachineTypeLogic;
import io.tidemark.machines.internal.RuntimeRequestSender;
import io.tidemark.machines.internal.core.model.MachineCall;
import io.tidemark.machines.internal.core.model.MachineRecords;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * All state machines of one type, as returned by {@link Machines#init(MachineType)}. Use {@link
 * #refFor} to address one of them. This class is thread-safe.
 *
 * @param <E> the type of the events
 * @param <S> the type of the state
 */
@ApiMayChange
public final class MachineSet<E, S> {
  private final ActorSystem<?> system;
  private final RuntimeRequestSender listSender;
  private final MachineTypeLogic<?> logic;
  private final MachineRequestSender sender;
  private final Duration timeout;

  MachineSet(
      ActorSystem<?> system,
      MachineTypeLogic<?> logic,
      SessionClient client,
      @Nullable TopicDeclaration declaredTopic,
      Duration timeout) {
    this.system = system;
    this.listSender = new RuntimeRequestSender(client::submit, timeout, MachineException::new);
    this.logic = logic;
    this.sender = new MachineRequestSender(logic, client, declaredTopic);
    this.timeout = timeout;
  }

  /**
   * Returns a reference to the state machine with the given ID. State machines need not be created:
   * each has the empty state until its first event. Requests time out after {@code
   * tidemark.client.api-timeout}, which is 60 seconds by default.
   *
   * @param id 1 to 1,000 characters of well-formed Unicode, without U+0000
   * @throws IllegalArgumentException if the ID is invalid
   */
  public MachineRef<S> refFor(String id) {
    return new MachineRef<>(sender, MachineCall.validateKeyPart("machine ID", id), timeout);
  }

  /**
   * Emits all IDs in a list, with the guarantees and failures of {@link #list(String, String,
   * String)}.
   */
  public Source<String, NotUsed> list(String name) {
    return list(name, "", "");
  }

  /**
   * Emits the IDs of the state machines in a {@linkplain MachineType#withList list}, sorted by
   * {@link String#compareTo}. The source reads pages on demand and loads no state.
   *
   * <p>Each page is linearizable for its partition, but the result as a whole is not a snapshot.
   * Every ID is emitted at most once, and no ID is missed that remains in the list while the source
   * runs.
   *
   * <p>Each page waits up to {@code tidemark.client.api-timeout} for a leader, or for a new list to
   * be built. After that, the source fails with a {@link MachineException}. It fails immediately if
   * a leader's release does not declare the list or cannot build it.
   *
   * @param name the name under which the list was declared
   * @param prefix selects the IDs that start with it; null or empty selects all
   * @param afterId selects the IDs that sort after it, for pagination; null or empty selects all
   * @throws IllegalArgumentException if the type has no such list, or a non-empty {@code prefix} or
   *     {@code afterId} is not a valid ID
   */
  public Source<String, NotUsed> list(
      String name, @Nullable String prefix, @Nullable String afterId) {
    if (!logic.lists().containsKey(name)) {
      throw new IllegalArgumentException(
          "machine type '%s' has no list '%s', only %s; declare it with withList"
              .formatted(logic.name(), name, new TreeSet<>(logic.lists().keySet())));
    }
    return new MachineListReader(
            system,
            logic.name(),
            listSender,
            name,
            validIdOrEmpty("prefix", prefix),
            validIdOrEmpty("machine ID", afterId))
        .source();
  }

  /** Validates an optional ID or ID prefix, and returns an empty string if there is none. */
  private static String validIdOrEmpty(String description, @Nullable String text) {
    return text == null || text.isEmpty() ? "" : MachineCall.validateKeyPart(description, text);
  }

  /**
   * Decodes a record that you have read from the type's {@linkplain MachineType#topic topic}. The
   * key of an event's record is the state machine's ID in UTF-8.
   *
   * @param value the record's value, which is null for a tombstone
   * @param headers the record's headers
   * @return the event, or empty if the record holds something else, such as a snapshot or a timer
   * @throws IllegalArgumentException if the type does not know the event or cannot deserialize it
   * @throws MachineException with {@code OFFSET_OUT_OF_RANGE} if compaction has removed adjacent
   *     records that the reader has not seen, which may have been events. This happens only if the
   *     reader lags by more than the {@linkplain MachineType#withEventRetention event retention},
   *     and only Tidemark's own consumers and readers detect it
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

  /**
   * Like {@link #eventOf}, but does not throw if compaction has removed records that the reader has
   * not seen.
   */
  @SuppressWarnings("unchecked") // Only classes that were registered with onEvent are decoded.
  public Optional<E> eventOfIgnoringGaps(@Nullable ByteBuffer value, List<Header> headers) {
    return Optional.ofNullable(MachineRecords.eventOf(value, headers))
        .map(event -> (E) logic.decodeEvent(event));
  }
}
