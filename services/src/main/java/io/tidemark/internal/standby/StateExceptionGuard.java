package io.tidemark.internal.standby;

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
 * remembers the failed command and answers its retry with an error. Otherwise that command would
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
   * @param checkSize gets the size of the reply, and may throw
   */
  ByteBuffer command(long session, long number, ByteBuffer command, IntConsumer checkSize) {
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

  void prefetch(ByteBuffer command) {
    try {
      state.prefetch(command.duplicate());
    } catch (RuntimeException e) {
      faults.accept(e);
    }
  }

  void query(ByteBuffer query, Consumer<ByteBuffer> answer) {
    runQuery(answer, it -> state.query(query.duplicate(), it));
  }

  void runQuery(Consumer<ByteBuffer> answer, Consumer<Consumer<ByteBuffer>> step) {
    boolean[] isAnswered = {false};
    Consumer<ByteBuffer> once =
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

  /**
   * Passes on another replica's question. If the state throws, the question is left to time out.
   */
  void askedByPeer(ByteBuffer question, Consumer<ByteBuffer> answer) {
    try {
      state.askedByPeer(question.duplicate(), answer);
    } catch (RuntimeException e) {
      faults.accept(e);
    }
  }

  /** Starts a watch. If the state throws, the query runs when the watch times out. */
  Runnable watch(ByteBuffer query, long offset, Runnable changed) {
    try {
      return state.watch(query.duplicate(), offset, changed);
    } catch (RuntimeException e) {
      faults.accept(e);
      return () -> {};
    }
  }
}
