package io.tidemark.machines;

import akka.annotation.ApiMayChange;
import io.tidemark.machines.internal.core.model.MachineLogic;
import java.time.Instant;
import java.util.List;

/**
 * Creates the {@link Effect} that a state machine's handler returns, which says what to persist and
 * what to reply. It also provides context such as the state machine's ID and the current time. Each
 * invocation of a handler receives a new instance, which it must not keep.
 *
 * @param <E> the type of the events
 * @param <S> the type of the state
 */
@ApiMayChange
public final class Effects<E, S> {
  final Effect.CreatedParts createdParts = new Effect.CreatedParts();
  private final MachineLogic.Context context;

  Effects(MachineLogic.Context context) {
    this.context = context;
  }

  /**
   * Begins an effect that stores an event and applies it to the state. The command fails if the
   * event has no handler or cannot be serialized.
   */
  public Effect.Builder<E, S> persist(E event) {
    return persistAll(List.of(event));
  }

  /**
   * Begins an effect that stores the events atomically and applies them in order. The list may be
   * empty.
   */
  public Effect.Builder<E, S> persistAll(List<? extends E> events) {
    List<E> eventsCopy = List.copyOf(events);
    createdParts.parts.addAll(eventsCopy);
    return new Effect.Builder<>(eventsCopy, null, createdParts);
  }

  /** Begins an effect without events, to which you can add timers. */
  public Effect.Builder<E, S> none() {
    return persistAll(List.of());
  }

  /**
   * Returns an effect that only replies, for example to reject a command. The reply is still
   * committed to the log, so a deposed leader cannot answer from outdated state.
   *
   * @param <R> the type of the reply
   */
  public <R> Effect<E, S, R> reply(R reply) {
    return none().thenReply(state -> reply);
  }

  /** Returns the ID of the state machine that is handling the command. */
  public String machineId() {
    return context.machineId();
  }

  /**
   * Returns a number for this command's first event that can serve as a revision or a fencing
   * token. It is higher than the number of every earlier event of this state machine, including
   * events that were lost in a restore or a forced recovery. Revisions are not consecutive, and
   * they are not log offsets.
   */
  public long revision() {
    return context.revision();
  }

  /**
   * Returns the time on which the majority of the nodes' clocks agree, with millisecond precision.
   * For one state machine, this time never goes backwards, even after a failover, unless most
   * clocks are set back by more than 10 seconds.
   */
  public Instant now() {
    return Instant.ofEpochMilli(context.timestampMs());
  }

  /**
   * Returns the highest {@linkplain MachineType#withVersion version} that all replicas have run,
   * but no more than this code's own version. It is 1 until every replica has reported a higher
   * version.
   *
   * <p>During a rolling deployment, old replicas cannot apply a new class of event. Persist such an
   * event only once this method returns at least the version that introduced its handler.
   */
  public int version() {
    return context.version();
  }
}
