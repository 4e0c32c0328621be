package io.tidemark.machines;

import akka.NotUsed;
import akka.actor.typed.ActorRef;
import akka.annotation.ApiMayChange;
import akka.japi.Pair;
import akka.pattern.StatusReply;
import akka.stream.javadsl.Flow;
import akka.stream.javadsl.Source;
import io.tidemark.client.internal.core.session.SessionOperation.Delivery;
import io.tidemark.internal.protocol.OperationKind;
import io.tidemark.machines.internal.core.model.MachineCall;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicReference;

/**
 * Sends commands and queries to one state machine, regardless of the node on which it runs.
 * References are cheap, immutable and thread-safe.
 *
 * <pre>{@code
 * MachineRef<Account> account = accounts.refFor("alice");
 * CompletionStage<Balance> balance = account.ask(new Deposit(500));
 * }</pre>
 *
 * <p>Tidemark retries a command across failovers until the timeout, without ever applying it twice.
 * Commands that are sent through the same {@link MachineSet} to the same state machine run in the
 * order in which they were sent.
 *
 * <p>Stages and streams fail with a {@link MachineException}. Under overload, excess requests fail
 * with {@code OVERLOADED} without having run. A queued command is not started if its timeout is
 * about to expire or its future was cancelled.
 *
 * <p>You may block in a callback of a returned stage. Other replies are then delivered on another
 * thread, so callbacks can run out of order.
 *
 * @param <S> the type of the state
 */
@ApiMayChange
public final class MachineRef<S> {
  private final MachineRequestSender sender;
  private final String id;
  private final Duration timeout;

  MachineRef(MachineRequestSender sender, String id, Duration timeout) {
    this.sender = sender;
    this.id = id;
    this.timeout = timeout;
  }

  /** Returns the state machine's ID. */
  public String id() {
    return id;
  }

  /**
   * Returns a reference to the same state machine with another timeout.
   *
   * @param limit the time allowed for each request including its retries, from 1 ms to 365 days
   * @throws IllegalArgumentException if the limit is out of range
   */
  public MachineRef<S> withTimeout(Duration limit) {
    if (limit.toMillis() < 1 || limit.toDays() > 365) {
      throw new IllegalArgumentException("timeout " + limit + "; allowed: 1 ms to 365 days");
    }
    return new MachineRef<>(sender, id, limit);
  }

  /**
   * Runs a command and completes with its reply once the effect is committed. After a failure,
   * check {@link MachineException#isOutcomeUnknown} before you send the command again.
   *
   * @param <R> the type of the reply
   */
  public <R> CompletionStage<R> ask(Command<? super S, R> command) {
    return sendRequest(OperationKind.COMMAND, "", command, 0);
  }

  /**
   * Runs a command unless this state machine has already run it with the same idempotency key, in
   * which case the original reply is returned. This makes it safe to repeat a command after an
   * unknown outcome or a restart of the caller.
   *
   * <p>A command that fails does not use up its key. Reusing a key for a command with another class
   * or other content fails with {@code IDEMPOTENCY_KEY_REUSED}.
   *
   * @param idempotencyKey 1 to 1,000 characters; remembered for the type's {@linkplain
   *     MachineType#withIdempotencyRetention idempotency retention}
   * @param <R> the type of the reply
   * @throws IllegalArgumentException if the key is invalid
   */
  public <R> CompletionStage<R> ask(Command<? super S, R> command, String idempotencyKey) {
    return sendRequest(
        OperationKind.COMMAND,
        MachineCall.validateKeyPart("idempotency key", idempotencyKey),
        command,
        0);
  }

  /**
   * Runs a linearizable query. The answer reflects every command that has completed for any caller,
   * as well as the commands that this caller sent earlier. The query writes nothing, and its
   * guarantee does not depend on clocks.
   *
   * @param <R> the type of the answer
   */
  public <R> CompletionStage<R> ask(Query<? super S, R> query) {
    return sendRequest(OperationKind.READ, "", query, 0);
  }

  /**
   * Runs a command and sends the outcome to an actor.
   *
   * @param replyTo receives the reply as a success, or a {@link MachineException} as an error. A
   *     null reply also arrives as an error, because it is not a valid actor message
   * @param <R> the type of the reply
   */
  public <R> void tell(Command<? super S, R> command, ActorRef<StatusReply<R>> replyTo) {
    CompletableFuture<MachineRequestSender.Reply<R>> result = new CompletableFuture<>();
    // Register the callback before sending, or a fast reply could reach the actor out of order.
    result.whenComplete(
        (reply, failure) -> {
          if (failure != null) {
            replyTo.tell(StatusReply.error(failure));
          } else if (reply.value() == null) {
            replyTo.tell(StatusReply.error(sender.nullReplyException(id)));
          } else {
            replyTo.tell(StatusReply.success(reply.value()));
          }
        });
    sender.send(
        new MachineRequestSender.OutgoingRequest(
            OperationKind.COMMAND, id, "", command, 0, timeout),
        Delivery.ORDERED,
        result);
  }

  /**
   * Returns a flow that runs commands in order and emits their replies. The flow fails when the
   * first command fails, but later commands that are already in flight may still run.
   *
   * @param inFlight how many commands may be waiting for replies before the flow applies
   *     backpressure; at least 1
   * @param <C> the type of the commands
   * @param <R> the type of the replies
   */
  public <R, C extends Command<? super S, R>> Flow<C, R, NotUsed> flow(int inFlight) {
    return Flow.<C>create().mapAsync(inFlight, command -> ask(command));
  }

  /**
   * Runs a query on this node's replica, or on the leader if this node has no replica. The answer
   * may be stale, but it reflects this caller's completed commands and is never older than an
   * answer that this caller received earlier.
   *
   * @param <R> the type of the answer
   */
  public <R> CompletionStage<R> askLocal(Query<? super S, R> query) {
    return askLocal(query, 0);
  }

  /**
   * Like {@link #askLocal(Query)}, but the answer also reflects everything that another caller has
   * seen. Use it to read your own writes when consecutive requests of a user reach different nodes.
   *
   * @param position the other caller's {@link #position} for this state machine, or 0 for no
   *     additional requirement
   * @param <R> the type of the answer
   */
  public <R> CompletionStage<R> askLocal(Query<? super S, R> query, long position) {
    return sendRequest(OperationKind.READ_LOCAL, "", query, position);
  }

  /**
   * Returns a token for how much of the state machine's log this caller has seen. Another caller
   * can pass it to {@link #askLocal(Query, long)}.
   */
  public long position() {
    return sender.position(id);
  }

  /**
   * Returns a source that emits the current answer to a query, and then a new answer whenever it
   * changes. The source may skip intermediate states, but it never returns to an older state and
   * eventually emits the latest answer.
   *
   * <p>The source keeps waiting during an outage, and fails if the query fails. It fails with
   * {@code OVERLOADED} when it starts if the partition already has 20,000 watches on the serving
   * node.
   *
   * @param <R> the type of the answer, which must not be null
   */
  public <R> Source<R, NotUsed> watch(Query<? super S, R> query) {
    return Source.<Long, Optional<MachineRequestSender.Reply<R>>>unfoldAsync(
            0L,
            position ->
                sender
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
              AtomicReference<ByteBuffer> previousBytes = new AtomicReference<>();
              return reply ->
                  reply.bytes().equals(previousBytes.getAndSet(reply.bytes()))
                      ? List.of()
                      : List.of(Objects.requireNonNull(reply.value(), "a watched answer is null"));
            });
  }

  /**
   * Sends a command or query, and returns a stage whose cancellation abandons the request.
   *
   * @param idempotencyKey the idempotency key, or empty if there is none
   * @param position the log position that a local query must reflect, or 0
   */
  private <R> CompletionStage<R> sendRequest(
      OperationKind kind, String idempotencyKey, Object message, long position) {
    CompletableFuture<MachineRequestSender.Reply<R>> result = new CompletableFuture<>();
    CompletableFuture<R> value = result.thenApply(MachineRequestSender.Reply::value);
    sender.send(
        new MachineRequestSender.OutgoingRequest(
            kind, id, idempotencyKey, message, position, timeout),
        Delivery.POOLED,
        result,
        value);
    return value;
  }

  @Override
  public String toString() {
    return sender.describeMachine(id);
  }
}
