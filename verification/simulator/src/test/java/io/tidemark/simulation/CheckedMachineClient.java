package io.tidemark.simulation;

import static io.tidemark.simulation.Simulation.MS;
import static io.tidemark.simulation.engine.ClusterInvariant.QUERIES_ARE_CONSISTENT;
import static io.tidemark.simulation.engine.ClusterInvariant.REPLIES_MATCH_LOG;

import io.tidemark.client.internal.core.session.SessionOperation;
import io.tidemark.common.ErrorCode;
import io.tidemark.internal.protocol.OperationKind;
import io.tidemark.internal.standby.TimeSlice;
import io.tidemark.machines.internal.core.model.MachineCall;
import io.tidemark.machines.internal.core.model.MachineReply;
import io.tidemark.simulation.engine.InvariantViolation;
import io.tidemark.simulation.engine.SeededRandom;
import io.tidemark.simulation.model.CommandRecordingMachine;
import io.tidemark.simulation.model.CommandVerb;
import io.tidemark.simulation.plan.SimulationFeature;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * A simulated application that sends random commands, reads and watches to replicated state
 * machines, and compares every result with the committed log ({@link MachineHistory}).
 *
 * <p>A command's reply must match what was committed, and a command that is reported as not
 * executed must never appear in the log. A read must return a committed state that is recent enough
 * for its consistency level.
 */
public final class CheckedMachineClient extends SimulatedMachineSession {
  private static final String NO_IDEMPOTENCY_KEY = "";

  // A verb that appears twice in one of these lists is drawn twice as often.
  private static final List<CommandVerb> TIMER_VERBS =
      List.of(CommandVerb.START_TIMER, CommandVerb.START_TIMER, CommandVerb.START_FAILING_TIMER);
  private static final List<CommandVerb> RARE_VERBS =
      List.of(CommandVerb.CANCEL_TIMER, CommandVerb.CLEAR, CommandVerb.THROW);
  private static final List<CommandVerb> RELEASE_VERBS =
      List.of(
          CommandVerb.APPEND_IN_VERSION_2,
          CommandVerb.APPEND_IF_VERSION_2_IS_ACTIVE,
          CommandVerb.APPEND,
          CommandVerb.CLEAR);

  /** A command, read or watch request, and its result once that has arrived. */
  public static final class Call {
    private final OperationKind kind;
    private final String id;
    private final String text;

    /** The result must include the records below this offset. */
    private long minPosition;

    private long earlierRevision;
    private long sentAtNanos;

    public String reply;
    public ErrorCode error;
    public boolean outcomeUnknown;
    public long tookNanos;
    private long position;
    private Runnable onCompletion = () -> {};

    private Call(OperationKind kind, String id, String text) {
      this.kind = kind;
      this.id = id;
      this.text = text;
    }

    /** Returns this command's verb. Reads and watches have none. */
    public CommandVerb verb() {
      return CommandVerb.of(text);
    }

    /**
     * Returns the unique tag by which this command appears in a state. Reads and watches have none.
     */
    public String tag() {
      return CommandRecordingMachine.tagOf(text);
    }

    public boolean isDone() {
      return reply != null || error != null;
    }

    @Override
    public String toString() {
      return "%s '%s' to %s".formatted(kind, text, id);
    }
  }

  private final MachineChecker checker;
  private final char name;
  private final List<Call> notRun = new ArrayList<>();
  private final Map<Integer, Long> seenPositions = new HashMap<>();
  private final Map<String, String> watchedStates = new TreeMap<>();
  private int commandCount;
  public long timeoutNanos = 30_000 * MS;

  /**
   * Creates a client whose name begins the tag of each of its commands.
   *
   * @param localBroker the broker that serves this client's reads; −1 for the leader
   */
  CheckedMachineClient(Simulation sim, char name, int localBroker) {
    super(sim, MachineChecker.TOPIC, name, localBroker);
    this.checker = sim.machines;
    this.name = name;
  }

  /** Sends random requests until fault injection ends. */
  void start(SeededRandom random) {
    if (sim.faults.isHealed() || stopped) {
      return;
    }
    timeoutNanos = random.oneOf(List.of(300L, 3_000L, 10_000L)) * MS;
    // The first caller overloads slow handlers.
    boolean floods = name == 'A' && checker.handlerNanos == TimeSlice.DURATION_NANOS;
    for (int i = random.below(floods ? 10 : 3);
        i >= 0 && pendingRequests < (floods ? 80 : 12);
        i--) {
      String id = "m" + random.below(MachineChecker.MACHINES);
      String timerKey = "t" + random.below(2);
      switch (random.below(16)) {
        case 0, 1, 2 -> read(OperationKind.READ, id);
        case 3, 4 -> read(OperationKind.READ_LOCAL, id);
        case 5, 6, 7 -> appendOrReject(id);
        case 8 -> appendTwoEvents(id);
        case 9 -> sendCommand(id, random.oneOf(TIMER_VERBS), timerKey, random.below(400));
        case 10 -> sendCommand(id, random.oneOf(RARE_VERBS), timerKey);
        case 11, 13 -> appendOnce(id, "k" + random.below(3), random.below(2));
        case 12 ->
            sendCommand(
                id,
                sim.mix.has(SimulationFeature.RELEASES)
                    ? random.oneOf(RELEASE_VERBS)
                    : CommandVerb.APPEND);
        default -> append(id);
      }
    }
    sim.clients.after(random.below(80 * MS), "a caller's turn", () -> start(random));
  }

  /** Sends a command that appends its tag to the state, and replies with the new state. */
  public Call append(String id) {
    return sendCommand(id, CommandVerb.APPEND);
  }

  /** Sends a command that is rejected if the state has an odd number of tags. */
  public Call appendOrReject(String id) {
    return sendCommand(id, CommandVerb.APPEND_OR_REJECT);
  }

  /** Sends a command that stores two events, which must become visible together. */
  public Call appendTwoEvents(String id) {
    return sendCommand(id, CommandVerb.APPEND_TWO_EVENTS);
  }

  /**
   * Sends a command with an idempotency key. A later command with that key is a retry if it has the
   * same argument, and otherwise a reuse of the key.
   */
  public Call appendOnce(String id, String idempotencyKey, int argument) {
    Call call = newCommand(id, CommandVerb.APPEND_ONCE, idempotencyKey, argument);
    checker.keyExpiry.recordSent(call.text);
    return submit(call, idempotencyKey, /* position= */ 0);
  }

  /** Sends a command that only version 2 of the code can decode. The same is true of its event. */
  public Call appendInVersion2(String id) {
    return sendCommand(id, CommandVerb.APPEND_IN_VERSION_2);
  }

  /**
   * Sends a command that every version can decode. It stores an event of version 2 if that version
   * is active, and is otherwise rejected.
   */
  public Call appendIfVersion2IsActive(String id) {
    return sendCommand(id, CommandVerb.APPEND_IF_VERSION_2_IS_ACTIVE);
  }

  /** Sends a command that starts a timer, whose delay does not depend on any wall clock. */
  public Call startTimer(String id, String timerKey, long delayMs) {
    return sendCommand(id, CommandVerb.START_TIMER, timerKey, delayMs);
  }

  /**
   * Sends a command that starts a timer for a time of day: the command's timestamp plus the delay.
   */
  public Call startWallClockTimer(String id, String timerKey, long delayMs) {
    return sendCommand(id, CommandVerb.START_WALL_CLOCK_TIMER, timerKey, delayMs);
  }

  /**
   * Sends a command that starts a timer which is due at once, but whose handler throws for the
   * given time.
   */
  public Call startFailingTimer(String id, String timerKey, long failForMs) {
    return sendCommand(id, CommandVerb.START_FAILING_TIMER, timerKey, failForMs);
  }

  /** Sends a command that empties the state, which deletes the state machine. */
  public Call clear(String id) {
    return sendCommand(id, CommandVerb.CLEAR);
  }

  /** Sends a command whose handler throws an exception. */
  public Call throwInHandler(String id) {
    return sendCommand(id, CommandVerb.THROW);
  }

  private Call sendCommand(String id, CommandVerb verb, Object... arguments) {
    return submit(newCommand(id, verb, arguments), NO_IDEMPOTENCY_KEY, /* position= */ 0);
  }

  private Call newCommand(String id, CommandVerb verb, Object... arguments) {
    commandCount++;
    String tag = String.valueOf(name) + commandCount;
    return new Call(OperationKind.COMMAND, id, verb.format(tag, arguments));
  }

  public Call readAt(OperationKind kind, String id, long position) {
    return submit(new Call(kind, id, ""), NO_IDEMPOTENCY_KEY, position);
  }

  public Call read(OperationKind kind, String id) {
    return readAt(kind, id, 0);
  }

  void watch(String id, long position) {
    Call call = new Call(OperationKind.WATCH, id, "");
    watchedStates.putIfAbsent(id, "nothing");
    call.onCompletion =
        () -> {
          watchedStates.compute(id, (same, old) -> call.reply == null ? old : call.reply);
          // An error shows no state, so the caller has seen nothing at its position.
          long seenAt = call.reply == null ? position : call.position;
          sim.clients.after(MS, "a watch goes on", () -> watch(id, seenAt));
        };
    submit(call, NO_IDEMPOTENCY_KEY, position);
  }

  private Call submit(Call call, String key, long position) {
    call.minPosition =
        call.kind == OperationKind.READ_LOCAL
            ? seenPositions.getOrDefault(checker.partitionOf(call.id), 0L)
            : checker.history(call.id).end();
    call.sentAtNanos = sim.now;
    call.earlierRevision = checker.revisions.getOrDefault(call.id, -1L);
    pendingRequests += call.kind == OperationKind.WATCH ? 0 : 1;
    SessionOperation.Callback callback =
        new SessionOperation.Callback() {
          @Override
          public void onReply(ByteBuffer bytes, long at) {
            MachineReply reply = MachineReply.decode(bytes);
            call.position = at;
            call.reply = reply.value() == null ? null : CommandRecordingMachine.text(reply.value());
            if (call.reply != null && CommandVerb.APPEND.isVerbOf(call.text)) {
              checkRevision(call, Long.parseLong(reply.value().type()));
            }
            complete(call, reply.value() == null ? reply.error() : null, false);
          }

          @Override
          public void onFailure(ErrorCode error, boolean outcomeUnknown, String reason) {
            complete(call, error, outcomeUnknown);
          }
        };
    ByteBuffer body =
        new MachineCall(call.id, key, CommandRecordingMachine.payload(call.text)).encode();
    submit(
        new SessionOperation(
            call.kind,
            count -> MachineCall.partitionOf(call.id, count),
            body,
            position,
            timeoutNanos,
            callback));
    return call;
  }

  private void checkRevision(Call call, long revision) {
    if (revision <= call.earlierRevision) {
      throw new InvariantViolation(
          REPLIES_MATCH_LOG,
          "%s got revision %s after %s".formatted(call, revision, call.earlierRevision));
    }
    checker.revisions.merge(call.id, revision, Math::max);
  }

  private void complete(Call call, ErrorCode error, boolean outcomeUnknown) {
    pendingRequests -= call.kind == OperationKind.WATCH ? 0 : 1;
    call.error = error;
    call.tookNanos = sim.now - call.sentAtNanos;
    call.outcomeUnknown = outcomeUnknown;
    sim.coverage.count(
        "machine-"
            + call.kind
            + "-"
            + (outcomeUnknown ? "unknown-" : "")
            + (error == null ? "replied" : error));
    boolean isRejected = error == ErrorCode.IDEMPOTENCY_KEY_REUSED;
    if (CommandVerb.APPEND_ONCE.isVerbOf(call.text)
        && (isRejected || error == null)
        && !checker.history(call.id).hasUsedKey(call.id, call.text, !isRejected)) {
      throw new InvariantViolation(
          REPLIES_MATCH_LOG,
          call
              + (isRejected
                  ? " was refused, but is a retry"
                  : " got the reply of another command"));
    }
    if (error == null) {
      checkReply(call, checker.history(call.id));
      seenPositions.merge(checker.partitionOf(call.id), call.position, Math::max);
    } else if (call.kind == OperationKind.COMMAND && !outcomeUnknown) {
      notRun.add(call);
    }
    call.onCompletion.run();
  }

  private void checkReply(Call call, MachineHistory history) {
    String state = call.reply.replace(CommandRecordingMachine.REJECTION_PREFIX, "");
    boolean hasEvent = call.kind == OperationKind.COMMAND && state.equals(call.reply);
    String ownState = hasEvent ? history.stateAfter(call.tag()) : null;
    boolean isRight;
    if (hasEvent && (ownState != null || !CommandVerb.APPEND_ONCE.isVerbOf(call.text))) {
      isRight = state.equals(ownState);
    } else {
      // The first command with an idempotency key may have run long ago.
      isRight = history.hadState(call.id, state, hasEvent ? 0 : call.minPosition, call.position);
    }
    if (!isRight || call.position > history.end()) {
      throw new InvariantViolation(
          call.kind == OperationKind.COMMAND ? REPLIES_MATCH_LOG : QUERIES_ARE_CONSISTENT,
          "%s got '%s' at %s; it began at %s, and '%s' is committed at %s"
              .formatted(
                  call,
                  call.reply,
                  call.position,
                  call.minPosition,
                  history.stateOf(call.id),
                  history.end()));
    }
    if (call.kind == OperationKind.COMMAND && !hasEvent) {
      notRun.add(call);
    }
  }

  void checkFailedCommandsDidNotRun() {
    for (Call call : notRun) {
      if (checker.history(call.id).stateAfter(call.tag()) != null) {
        throw new InvariantViolation(
            REPLIES_MATCH_LOG, call + " has run, although its result says otherwise");
      }
    }
  }

  /**
   * Describes what this client still waits for. Returns null once all requests have completed and
   * each watch has seen the latest state.
   */
  String describePending() {
    for (Map.Entry<String, String> each : watchedStates.entrySet()) {
      String id = each.getKey();
      if (checker.hasLeader(id) && !each.getValue().equals(checker.history(id).stateOf(id))) {
        return "the watch of %s stays at '%s'".formatted(id, each.getValue());
      }
    }
    return pendingRequests == 0
        ? null
        : "caller %s waits for %s results".formatted(name, pendingRequests);
  }
}
