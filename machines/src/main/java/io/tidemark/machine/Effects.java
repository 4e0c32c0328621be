package io.tidemark.machine;

import io.tidemark.machine.internal.core.model.MachineLogic;
import java.time.Instant;
import java.util.List;

/**
 * Creates the {@link Effect} of one command, and describes where that command runs.
 *
 * @param <E> type of the events
 * @param <S> type of the state
 */
public final class Effects<E, S> {
  final Effect.CreatedParts tally = new Effect.CreatedParts();
  private final MachineLogic.Context context;

  Effects(MachineLogic.Context context) {
    this.context = context;
  }

  /** Stores an event, and applies it to the state. */
  public Effect.Builder<E, S> persist(E event) {
    return persistAll(List.of(event));
  }

  /** Stores all of these events or none, and applies them in order. */
  public Effect.Builder<E, S> persistAll(List<? extends E> events) {
    List<E> all = List.copyOf(events);
    tally.parts.addAll(all);
    return new Effect.Builder<>(all, List.of(), tally);
  }

  /** Stores no event. Use it for only timers, messages or calls. */
  public Effect.Builder<E, S> none() {
    return persistAll(List.of());
  }

  /**
   * Only replies, for example with a rejection. This reply is committed too, so a replaced leader
   * cannot give it.
   *
   * @param <R> type of the reply
   */
  public <R> Effect<E, S, R> reply(R reply) {
    return none().thenReply(state -> reply);
  }

  /** The ID of this machine. */
  public String machineId() {
    return context.machineId();
  }

  /**
   * A number for this command's first event, to use as a revision or a fencing token. It is higher
   * than that of each earlier event of this machine, also of those that a restore or a forced
   * recovery has lost. It rises in leaps, and is not the event's offset in the log.
   */
  public long revision() {
    return context.revision();
  }

  /**
   * The time that most nodes' clocks agree on. It does not go back for a machine, even with a new
   * leader, unless most clocks are set back by more than 10 s.
   */
  public Instant now() {
    return Instant.ofEpochMilli(context.timestampMs());
  }

  /**
   * The highest version that all replicas have had; at most this code's own. Persist a new type of
   * event only when this is at least the version that added its handler. It is 1 until each replica
   * has reported a higher one.
   */
  public int version() {
    return context.version();
  }
}
