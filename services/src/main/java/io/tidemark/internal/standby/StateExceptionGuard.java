package io.tidemark.internal.standby;

import org.jspecify.annotations.Nullable;
import io.tidemark.internal.protocol.UnexpectedServerError;
import java.nio.ByteBuffer;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.function.Consumer;
import java.util.function.IntConsumer;

/**
 * Wraps clients' commands and queries to the in-memory state of a state machine or journal
 * partition ({@link ReplicatedState}), so that an exception fails only the request that caused it.
 *
 * <p>A command may throw after it has appended records, so the leader must drop its uncommitted
 * changes and resume from the committed state, and clients retry their commands. This class
 * remembers the failed command and rejects its retry. Otherwise that command would
 * make the leader drop its uncommitted changes again and again.
 */
final class StateExceptionGuard {
  /** How many failed commands are remembered. A forgotten command merely throws once more. */
  private static final int MAX_FAILED = 1_000;

  private record Command(long session, long number) {}

  private final ReplicatedState state;
  private final Consumer<RuntimeException> faults;
  private final Map<Command, String> failed = new LinkedHashMap<>();

  StateExceptionGuard(ReplicatedState state, Consumer<RuntimeException> faults) {
    this.state = state;
    this.faults = faults;
  }

  /**
   * Runs a command, or rejects the retry of a command that threw. If this method throws, the leader
   * must drop its uncommitted changes.
   *
   * @param checkSize receives the size of the reply, and throws if the reply is too large
   * @return the reply, or null if the command has done nothing and has to wait
   */
  @Nullable ByteBuffer command(long session, long number, ByteBuffer command, IntConsumer checkSize) {
    String reason = failed.isEmpty() ? null : failed.get(new Command(session, number));
    if (reason != null) {
      return state.refusal(UnexpectedServerError.ERROR, reason);
    }
    try {
      ByteBuffer reply = state.command(command.duplicate());
      checkSize.accept(reply == null ? 0 : reply.remaining());
      return reply;
    } catch (RuntimeException e) {
      if (failed.size() == MAX_FAILED) {
        failed.remove(failed.keySet().iterator().next());
      }
      failed.put(new Command(session, number), UnexpectedServerError.reasonOf(e));
      throw e;
    }
  }

  /** Lets the state load the data for a queued command in advance. An exception is only reported. */
  void prefetch(ByteBuffer command) {
    try {
      state.prefetch(command.duplicate());
    } catch (RuntimeException e) {
      faults.accept(e);
    }
  }

  /** Runs a query, and responds with an error if the state throws. */
  void query(ByteBuffer query, Consumer<@Nullable ByteBuffer> answer) {
    runQuery(answer, it -> state.query(query.duplicate(), it));
  }

  /** Runs one step of a query, and responds with an error if the step throws. At most one response is sent, even if the step throws after it has responded. */
  void runQuery(Consumer<@Nullable ByteBuffer> answer, Consumer<Consumer<@Nullable ByteBuffer>> step) {
    boolean[] isAnswered = {false};
    Consumer<@Nullable ByteBuffer> once =
        result -> {
          if (!isAnswered[0]) {
            isAnswered[0] = true;
            answer.accept(result);
          }
        };
    try {
      step.accept(once);
    } catch (RuntimeException e) {
      faults.accept(e);
      once.accept(state.refusal(UnexpectedServerError.ERROR, UnexpectedServerError.reasonOf(e)));
    }
  }

  /** Runs a query from another replica. If the state throws, the query is left to time out. */
  void askedByPeer(ByteBuffer question, Consumer<@Nullable ByteBuffer> answer) {
    try {
      state.askedByPeer(question.duplicate(), answer);
    } catch (RuntimeException e) {
      faults.accept(e);
    }
  }

  /** Registers a callback for changes to a query's result, and returns an action that cancels it. If the state throws, the query runs only when its wait for a change times out. */
  Runnable watch(ByteBuffer query, long offset, Runnable changed) {
    try {
      return state.watch(query.duplicate(), offset, changed);
    } catch (RuntimeException e) {
      faults.accept(e);
      return () -> {};
    }
  }
}
