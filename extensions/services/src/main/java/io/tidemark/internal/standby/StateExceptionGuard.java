package io.tidemark.internal.standby;

import io.tidemark.internal.protocol.UnexpectedServerError;
import java.nio.ByteBuffer;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.function.Consumer;
import java.util.function.IntConsumer;
import org.jspecify.annotations.Nullable;

/**
 * Wraps clients' commands and queries to the in-memory state of a state machine or journal
 * partition ({@link ReplicatedState}), so that an exception fails only the request that caused it.
 *
 * <p>A command may throw after it has appended records, so the leader must drop its uncommitted
 * changes and resume from the committed state, and clients retry their commands. This class
 * remembers the failed command and rejects its retry. Otherwise that command would make the leader
 * drop its uncommitted changes again and again.
 */
final class StateExceptionGuard {
  /** How many failed commands are remembered. A forgotten command merely throws once more. */
  private static final int MAX_FAILED_COMMANDS = 1_000;

  private record CommandId(long sessionId, long sequence) {}

  private final ReplicatedState state;
  private final Consumer<RuntimeException> faultHandler;
  private final Map<CommandId, String> failureReasons = new LinkedHashMap<>();

  StateExceptionGuard(ReplicatedState state, Consumer<RuntimeException> faultHandler) {
    this.state = state;
    this.faultHandler = faultHandler;
  }

  /**
   * Runs a command, or rejects the retry of a command that threw. If this method throws, the leader
   * must drop its uncommitted changes.
   *
   * @param checkSize receives the size of the reply, and throws if the reply is too large
   * @return the reply, or null if the command has done nothing and has to wait
   */
  @Nullable ByteBuffer handleCommand(
      long sessionId, long sequence, ByteBuffer command, IntConsumer checkSize) {
    String reason =
        failureReasons.isEmpty() ? null : failureReasons.get(new CommandId(sessionId, sequence));
    if (reason != null) {
      return state.encodeRejection(UnexpectedServerError.ERROR, reason);
    }
    try {
      ByteBuffer reply = state.handleCommand(command.duplicate());
      checkSize.accept(reply == null ? 0 : reply.remaining());
      return reply;
    } catch (RuntimeException e) {
      if (failureReasons.size() == MAX_FAILED_COMMANDS) {
        failureReasons.remove(failureReasons.keySet().iterator().next());
      }
      failureReasons.put(new CommandId(sessionId, sequence), UnexpectedServerError.reasonOf(e));
      throw e;
    }
  }

  /**
   * Lets the state load the data for a queued command in advance. An exception is only reported.
   */
  void prefetch(ByteBuffer command) {
    try {
      state.prefetch(command.duplicate());
    } catch (RuntimeException e) {
      faultHandler.accept(e);
    }
  }

  /** Runs a query, and responds with an error if the state throws. */
  void handleQuery(ByteBuffer query, Consumer<@Nullable ByteBuffer> respond) {
    runQueryStep(respond, it -> state.handleQuery(query.duplicate(), it));
  }

  /**
   * Runs one step of a query, and responds with an error if the step throws. At most one response
   * is sent, even if the step throws after it has responded.
   */
  void runQueryStep(
      Consumer<@Nullable ByteBuffer> respond, Consumer<Consumer<@Nullable ByteBuffer>> step) {
    boolean[] hasResponded = {false};
    Consumer<@Nullable ByteBuffer> respondOnce =
        result -> {
          if (!hasResponded[0]) {
            hasResponded[0] = true;
            respond.accept(result);
          }
        };
    try {
      step.accept(respondOnce);
    } catch (RuntimeException e) {
      faultHandler.accept(e);
      respondOnce.accept(
          state.encodeRejection(UnexpectedServerError.ERROR, UnexpectedServerError.reasonOf(e)));
    }
  }

  /** Runs a query from another replica. If the state throws, the query is left to time out. */
  void handlePeerQuery(ByteBuffer query, Consumer<@Nullable ByteBuffer> respond) {
    try {
      state.handlePeerQuery(query.duplicate(), respond);
    } catch (RuntimeException e) {
      faultHandler.accept(e);
    }
  }

  /**
   * Registers a callback for changes to a query's result, and returns an action that cancels it. If
   * the state throws, the query runs only when its wait for a change times out.
   */
  Runnable watch(ByteBuffer query, long offset, Runnable onChange) {
    try {
      return state.watch(query.duplicate(), offset, onChange);
    } catch (RuntimeException e) {
      faultHandler.accept(e);
      return () -> {};
    }
  }
}
