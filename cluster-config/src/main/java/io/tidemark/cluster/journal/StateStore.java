package io.tidemark.cluster.journal;

import io.tidemark.cluster.journal.JournalCommand.Entry;
import io.tidemark.cluster.journal.JournalRecord.State;
import io.tidemark.common.ErrorCode;
import io.tidemark.stream.StreamWalk;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletionStage;

/**
 * The durable states of entities. A change needs the next revision, and a deleted state keeps its
 * revision. Thread-safe.
 */
public final class StateStore {
  private final Streams streams;

  /** Akka does not wait for a deletion before it sends the next change. */
  private final InOrder order = new InOrder();

  public StateStore(Streams streams) {
    this.streams = streams;
  }

  /** Empty if the entity has never had a state, or was purged. */
  public CompletionStage<Optional<State>> get(String persistenceId) {
    return order.run(persistenceId, () -> read(stream(persistenceId)));
  }

  public CompletionStage<Void> put(
      String persistenceId, long revision, long timestamp, String tag, Payload value) {
    State state = new State(streams.node(), revision, timestamp, tag, Optional.of(value));
    return order.run(persistenceId, () -> write(stream(persistenceId), state));
  }

  /**
   * The record has the tag of the deleted state, so that queries by tag see it.
   *
   * @param revision 0 for whichever is next
   */
  public CompletionStage<Void> delete(String persistenceId, long revision, long timestamp) {
    EntityStream stream = stream(persistenceId);
    return order.run(
        persistenceId,
        () ->
            read(stream)
                .thenCompose(
                    old -> {
                      long next = revision > 0 ? revision : old.map(State::revision).orElse(0L) + 1;
                      String tag = old.map(State::tag).orElse("");
                      return write(
                          stream,
                          new State(streams.node(), next, timestamp, tag, Optional.empty()));
                    }));
  }

  private static CompletionStage<Optional<State>> read(EntityStream stream) {
    return stream.fromHead(
        head ->
            stream
                .page(new StreamWalk(head.offset(), 0, 0, 0, Integer.MAX_VALUE))
                .thenApply(
                    page ->
                        stream.recordsOf(page).stream()
                            .findFirst()
                            .map(it -> (State) JournalRecord.decode(it.value()))));
  }

  private static CompletionStage<Void> write(EntityStream stream, State state) {
    if (state.revision() < 1) {
      throw stream.failure(
          ErrorCode.INVALID_REQUEST, "revisions begin at 1, but this is " + state.revision());
    }
    ByteBuffer value = state.encode();
    if (value.remaining() > stream.room()) {
      throw stream.tooLarge("the state of revision " + state.revision(), value.remaining());
    }
    return stream.appendAfter(
        state.revision() - 1, List.of(new Entry(state.revision(), Entry.KEEP_NONE, value)));
  }

  private EntityStream stream(String persistenceId) {
    return new EntityStream(streams, StreamId.Kind.STATE.of(persistenceId));
  }
}
