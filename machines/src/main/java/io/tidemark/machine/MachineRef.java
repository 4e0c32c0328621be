package io.tidemark.machine;

import akka.NotUsed;
import akka.actor.typed.ActorRef;
import akka.japi.Pair;
import akka.pattern.StatusReply;
import akka.stream.javadsl.Flow;
import akka.stream.javadsl.Source;
import io.tidemark.client.internal.core.session.SessionOperation.Delivery;
import io.tidemark.internal.protocol.replica.SessionRequest.Kind;
import io.tidemark.machine.internal.core.model.MachineCall;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicReference;

/**
 * One machine, wherever it runs. A ref is cheap, immutable and thread-safe.
 *
 * <p>Each command runs once, through retries and fail-overs. The commands of one {@code MachineSet}
 * to one machine run in the order of the calls. Calls fail with {@link MachineException}. A
 * callback of a stage may block: the other results then pass it.
 *
 * <p>Under overload, the excess fails with {@code OVERLOADED}, and has not run. A waiting command
 * is not started near the end of its time, or after its future was cancelled.
 *
 * @param <S> type of the state
 */
public final class MachineRef<S> {
  private final MachineRequestSender calls;
  private final String id;
  private final Duration timeout;

  MachineRef(MachineRequestSender calls, String id, Duration timeout) {
    this.calls = calls;
    this.id = id;
    this.timeout = timeout;
  }

  /** The machine's ID. */
  public String id() {
    return id;
  }

  /** The same machine with another time limit for each call, including its retries. */
  public MachineRef<S> withTimeout(Duration limit) {
    if (limit.toMillis() < 1 || limit.toDays() > 365) {
      throw new IllegalArgumentException("time-out " + limit + "; allowed: 1 ms to 365 days");
    }
    return new MachineRef<>(calls, id, limit);
  }

  /**
   * Runs a command. The reply comes when its effect is committed.
   *
   * @param <R> type of the reply
   */
  public <R> CompletionStage<R> ask(Command<? super S, R> command) {
    return call(Kind.COMMANDS, "", command, 0);
  }

  /**
   * Runs a command, unless this machine has already run one with the key. Then it returns that
   * reply. Use it to repeat a command after an unknown outcome, or after the caller has restarted.
   * A command that fails does not use up its key.
   *
   * <p>A key belongs to one command. With another class or other content, the call fails with
   * {@code IDEMPOTENCY_KEY_REUSED}.
   *
   * @param idempotencyKey 1 to 1,000 characters; kept for a day by default
   * @param <R> type of the reply
   */
  public <R> CompletionStage<R> ask(Command<? super S, R> command, String idempotencyKey) {
    return call(Kind.COMMANDS, MachineCall.checked("idempotency key", idempotencyKey), command, 0);
  }

  /**
   * Reads linearizably: the answer includes each command that any caller has completed, and this
   * caller's earlier commands. It writes nothing, and needs no clock.
   *
   * @param <R> type of the answer
   */
  public <R> CompletionStage<R> ask(Query<? super S, R> query) {
    return call(Kind.READ, "", query, 0);
  }

  /**
   * Runs a command, and sends its reply or its {@link MachineException} to an actor.
   *
   * @param <R> type of the reply
   */
  public <R> void tell(Command<? super S, R> command, ActorRef<StatusReply<R>> replyTo) {
    CompletableFuture<MachineRequestSender.Reply<R>> result = new CompletableFuture<>();
    // Before the call begins, so that the replies keep their order.
    result.whenComplete(
        (reply, failure) ->
            replyTo.tell(
                failure == null && reply.value() != null
                    ? StatusReply.success(reply.value())
                    : StatusReply.error(failure == null ? calls.nullReply(id) : failure)));
    calls.start(
        new MachineRequestSender.OutgoingRequest(Kind.COMMANDS, id, "", command, 0, timeout),
        Delivery.ORDERED,
        result);
  }

  /**
   * Runs the commands of a stream in order, and emits their replies. It fails with the first
   * command that fails; later ones that were in flight may still run.
   *
   * @param inFlight how many commands may wait for their replies
   * @param <C> type of the commands
   * @param <R> type of the replies
   */
  public <R, C extends Command<? super S, R>> Flow<C, R, NotUsed> flow(int inFlight) {
    return Flow.<C>create().mapAsync(inFlight, command -> ask(command));
  }

  /**
   * Reads this node's copy, or the leader's if it has none. The answer may be old. But it includes
   * this caller's completed commands, and is never older than its earlier answers.
   *
   * @param <R> type of the answer
   */
  public <R> CompletionStage<R> askLocal(Query<? super S, R> query) {
    return askLocal(query, 0);
  }

  /**
   * Like {@link #askLocal(Query)}, but also includes all that another caller had seen.
   *
   * @param position that caller's {@link #position} for this machine
   * @param <R> type of the answer
   */
  public <R> CompletionStage<R> askLocal(Query<? super S, R> query, long position) {
    return call(Kind.READ_LOCAL, "", query, position);
  }

  /** How far this caller has seen the machine's log. */
  public long position() {
    return calls.position(id);
  }

  /**
   * Emits the current answer to a query, and then each different one. It may skip states, never
   * goes back, and reaches the newest one. It outlasts outages, and fails if the query does. It
   * fails at its start with {@code OVERLOADED} if the partition has 20,000 watches on one node.
   *
   * @param <R> type of the answer, which must not be null
   */
  public <R> Source<R, NotUsed> watch(Query<? super S, R> query) {
    return Source.<Long, Optional<MachineRequestSender.Reply<R>>>unfoldAsync(
            0L,
            position ->
                calls
                    .<R>awaitChange(id, query, position)
                    .thenApply(
                        it ->
                            Optional.of(
                                Pair.create(
                                    it.map(MachineRequestSender.Reply::position).orElse(position),
                                    it))))
        .mapConcat(it -> it.stream().toList())
        .statefulMapConcat(
            () -> {
              AtomicReference<ByteBuffer> last = new AtomicReference<>();
              return reply ->
                  reply.bytes().equals(last.getAndSet(reply.bytes()))
                      ? List.of()
                      : List.of(Objects.requireNonNull(reply.value(), "a watched answer is null"));
            });
  }

  private <R> CompletionStage<R> call(Kind kind, String key, Object message, long position) {
    CompletableFuture<MachineRequestSender.Reply<R>> result = new CompletableFuture<>();
    CompletableFuture<R> value = result.thenApply(MachineRequestSender.Reply::value);
    calls.start(
        new MachineRequestSender.OutgoingRequest(kind, id, key, message, position, timeout),
        Delivery.POOLED,
        result,
        value);
    return value;
  }

  @Override
  public String toString() {
    return calls.nameOf(id);
  }
}
