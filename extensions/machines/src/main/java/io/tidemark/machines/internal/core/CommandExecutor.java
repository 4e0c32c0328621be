package io.tidemark.machines.internal.core;

import io.tidemark.common.ErrorCode;
import io.tidemark.internal.standby.ReplicatedStateContext;
import io.tidemark.internal.standby.ReplicatedStateLog;
import io.tidemark.machines.internal.core.DeletedMachineEraser.Deletion;
import io.tidemark.machines.internal.core.call.ExternalCallEnding;
import io.tidemark.machines.internal.core.lists.ListRecord;
import io.tidemark.machines.internal.core.messaging.MessageReceiver;
import io.tidemark.machines.internal.core.messaging.MessageSender;
import io.tidemark.machines.internal.core.messaging.ReceivedMessage;
import io.tidemark.machines.internal.core.model.ExternalCallRecords;
import io.tidemark.machines.internal.core.model.MachineCall;
import io.tidemark.machines.internal.core.model.MachineFailure;
import io.tidemark.machines.internal.core.model.MachineLogic;
import io.tidemark.machines.internal.core.model.MachineRecords;
import io.tidemark.machines.internal.core.model.MachineReply;
import io.tidemark.machines.internal.core.model.MachineState;
import io.tidemark.machines.internal.core.model.MessageEnvelope;
import io.tidemark.machines.internal.core.model.Payload;
import io.tidemark.machines.internal.core.model.TimerRecord;
import io.tidemark.machines.internal.core.state.MachineStore;
import io.tidemark.machines.internal.core.state.MachineWriter;
import io.tidemark.machines.internal.core.timers.TimerScheduler;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Runs state machine commands on a partition's leader. It calls the application's handlers, checks
 * size and memory limits, and appends the resulting events, timers, messages and external calls as
 * records that commit atomically (E1). An instance lives for one leader epoch, and owns the
 * components that only a leader needs, such as those that fire timers and send messages.
 *
 * <p>Invariant: a command's handlers all run before its first record is appended, so a command that
 * fails has changed nothing (M14).
 */
public final class CommandExecutor<S> implements TimerAndMessageRunner.Leader<S> {
  /**
   * Space reserved after a command's events for a tombstone, the ID of the last accepted message,
   * or the first record of a snapshot.
   */
  public static final int RESERVED_BYTES = 4 << 10;

  /**
   * The number of pending or parked messages and external calls at which a partition rejects client
   * commands that would add more.
   */
  private static final int MAX_PENDING_WORK = 100_000;

  /**
   * If an oversized command has at least this many timers, messages and external calls, the error
   * names their number as the likely cause.
   */
  private static final int FAN_OUT_ACTIONS = 10;

  /** The key prefix of the runtime's own timers, which the application's timers must not use. */
  private static final String RESERVED_KEY_PREFIX = "tidemark.";

  final MachineWriter<S> writer;
  final TimerScheduler scheduler;
  final MessageSender sender;
  final MessageReceiver receiver;
  final MachineInspector<S> inspector;
  private final MachineHostComponents<S> parts;
  private final MachineLogic<S> logic;
  private final ReplicatedStateContext context;
  private final MachineStore<S> store;
  private final ReplicatedStateLog log;
  private final TimerAndMessageRunner<S> runner;
  private final DeletedMachineEraser<S> eraser;
  private final long firstRevision;

  CommandExecutor(MachineHostComponents<S> parts, ReplicatedStateLog log) {
    this.parts = parts;
    this.logic = parts.logic;
    this.context = parts.context;
    this.store = parts.store;
    this.log = log;
    this.firstRevision = context.hosting().firstRevision();
    this.writer = new MachineWriter<>(logic, context, log, parts.problems);
    this.eraser = new DeletedMachineEraser<>(parts, writer, log);
    this.runner = new TimerAndMessageRunner<>(parts, this, eraser, log);
    this.scheduler = new TimerScheduler(context, log, parts.clusterTime, parts.timers, runner);
    this.sender = new MessageSender(parts.senderContext, log);
    PendingWorkSearch search =
        new PendingWorkSearch(parts.timers, scheduler, parts.outgoingMessages, sender, log);
    this.inspector = new MachineInspector<>(context, logic, store, search);
    this.receiver = new MessageReceiver(context, log, parts.acceptedIds, sender, runner);
  }

  @Override
  public @Nullable MachineState<S> findLatestOrLoad(String machineId) {
    MachineState<S> machine = writer.findUncommitted(machineId);
    if (machine != null && store.isMutated(machine)) {
      // A handler has mutated this state. It can be reloaded once its records are committed.
      return null;
    }
    if (machine == null) {
      machine = parts.findCommitted(machineId);
    }
    if (machine == null) {
      store.load(machineId, null);
    }
    return machine;
  }

  @Override
  public ByteBuffer runCommand(
      MachineState<S> machine,
      Payload command,
      @Nullable TimerRecord firedTombstone,
      @Nullable ReceivedMessage received,
      @Nullable ByteBuffer idempotencyKey) {
    CommandEffects<S> effects = store.runHandlers(machine, command, it -> runHandlers(it, command));
    List<TimerRecord> timerChanges = effects.timers();
    if (firedTombstone != null) {
      timerChanges.add(0, firedTombstone);
    }
    List<MachineLogic.Message> messages = messagesOf(effects, received);
    long bytes =
        estimateBytes(machine.id(), effects, idempotencyKey)
            + sender.validateAndEstimateBytes(machine.id(), messages);
    requireEffectsFit(bytes, timerChanges.size() + messages.size());
    // Limits apply to clients first. Timers and messages must keep running when memory is full,
    // because that is how their memory is freed.
    boolean isFromClient = firedTombstone == null && received == null;
    if (isFromClient && !messages.isEmpty()) {
      requirePendingWorkBelowLimit();
      sender.requireMemory(messages.size());
    } else if (messages.size() > 1) {
      // A handler that sends several messages can make the backlog grow without bound.
      parts.outgoingMessages.requireBelowHardMemoryLimit(sender.size(), "pending");
    }
    if (isFromClient
        && !timerChanges.isEmpty()
        && timerChanges.stream().anyMatch(scheduler::addsCall)) {
      requirePendingWorkBelowLimit();
    }
    requireIndexMemory(machine, effects, isFromClient);
    // Allow a deletion even if memory is full, since it frees more than its idempotency key takes.
    if (idempotencyKey != null && !(effects.deletesMachine() && machine.offset() >= 0)) {
      parts.keys.requireMemory();
    }
    if (!timerChanges.isEmpty()) {
      scheduler.requireUnusedCallKeys(timerChanges);
      scheduler.requireMemory(timerChanges);
    }
    MachineState<S> after = appendEffects(machine, effects);
    sender.append(machine.id(), messages);
    parts.fullestMachine.updateUsage(machine.id(), after.requireState());
    long remainingBytes = context.maxBytes() - RESERVED_BYTES - bytes;
    if (idempotencyKey != null) {
      remainingBytes =
          parts.keys.append(idempotencyKey, command, effects.reply(), remainingBytes, log);
    }
    if (effects.deletesMachine()) {
      eraser.appendTombstone(machine.id());
    } else if (effects.deletion() == Deletion.LATER) {
      writer.abandonSnapshot(machine.id());
    } else if (!effects.events().isEmpty()) {
      writer.snapshotIfDue(after, remainingBytes);
    }
    parts.countCommand();
    return effects.reply();
  }

  /**
   * Fails the command if its records and its reply are too large to commit atomically.
   *
   * @param actionCount the number of the command's timers, messages and external calls
   */
  private void requireEffectsFit(long bytes, int actionCount) {
    int maxBytes = context.maxBytes() - RESERVED_BYTES;
    if (bytes > maxBytes) {
      String advice = "";
      if (actionCount >= FAN_OUT_ACTIONS) {
        advice =
            ". One step cannot hold its %s external calls, messages and timers. Use a fan-out with a window: start some of them, and one more with each result (see the guide 'Sagas and external calls')"
                .formatted(actionCount);
      }
      throw new MachineFailure(
          ErrorCode.MESSAGE_TOO_LARGE,
          "its effects and its reply: %s bytes; allowed: %s%s".formatted(bytes, maxBytes, advice));
    }
  }

  /** Returns the handler's messages, followed by the reply if the sender awaits one (E5). */
  private List<MachineLogic.Message> messagesOf(
      CommandEffects<S> effects, @Nullable ReceivedMessage received) {
    if (received == null || received.envelope().role() != MessageEnvelope.Role.REQUEST) {
      return effects.messages();
    }
    Payload reply = MachineReply.decode(effects.reply()).requireValue();
    List<MachineLogic.Message> messages = new ArrayList<>(effects.messages());
    messages.add(received.newResponse(logic.name(), reply));
    return messages;
  }

  /**
   * Fails the command if there is no memory to index a state machine that it creates or, for a
   * client's command, for the list entries that it adds.
   */
  private void requireIndexMemory(
      MachineState<S> machine, CommandEffects<S> effects, boolean isFromClient) {
    boolean isNew =
        machine.offset() < 0 && !effects.events().isEmpty() && !effects.deletesMachine();
    if (isNew) {
      store.requireIndexMemory(isFromClient);
    }
    if (isFromClient) {
      parts.lists.requireMemory(effects.listChanges());
    }
  }

  /**
   * Fails the command with {@code OVERLOADED} if the partition has too many unfinished messages and
   * external calls.
   */
  private void requirePendingWorkBelowLimit() {
    long pending = sender.size() + parts.parkedMessages.size() + parts.timers.callAndResultCount();
    if (pending >= MAX_PENDING_WORK) {
      throw new MachineFailure(
          ErrorCode.OVERLOADED,
          "its partition has %s pending or parked messages and external calls; allowed: %s. Retry later; 'tidemark status' shows what they wait for"
              .formatted(pending, MAX_PENDING_WORK));
    }
  }

  /**
   * Everything that a command's handlers have produced, before any of it is appended.
   *
   * @param states the state after each event
   */
  private record CommandEffects<S>(
      List<Payload> events,
      List<MachineState<S>> states,
      Deletion deletion,
      List<ListRecord> listChanges,
      List<TimerRecord> timers,
      List<MachineLogic.Message> messages,
      ByteBuffer reply) {
    /** Returns whether a tombstone for the state machine must follow the command's events. */
    boolean deletesMachine() {
      return deletion == Deletion.NOW;
    }
  }

  /**
   * Runs the handlers without appending anything. The new state is computed from the serialized
   * events, exactly as the followers will compute it.
   */
  private CommandEffects<S> runHandlers(MachineState<S> machine, Payload command) {
    MachineLogic.Context commandContext =
        new MachineLogic.Context(
            machine.id(),
            firstRevision + log.nextRevision(),
            log.timestamp(),
            Math.min(log.committedVersion(), logic.settings().version()));
    MachineLogic.Decision<S> decision =
        logic.decide(machine.requireState(), command, commandContext);
    List<MachineState<S>> states = new ArrayList<>(decision.events().size());
    MachineState<S> after = machine;
    for (Payload event : decision.events()) {
      after =
          after.afterEvent(
              log.nextOffset() + states.size(), event, logic.apply(after.requireState(), event));
      states.add(after);
    }
    List<TimerRecord> timerChanges = new ArrayList<>();
    for (MachineLogic.Timer timer : decision.timers()) {
      if (MachineCall.validateKeyPart("key of a timer", timer.key())
          .startsWith(RESERVED_KEY_PREFIX)) {
        throw new IllegalArgumentException(
            "the key '%.50s' of a timer must not begin with '%s'"
                .formatted(timer.key(), RESERVED_KEY_PREFIX));
      }
      TimerRecord change = new TimerRecord(machine.id(), timer, parts.clusterTime.nowMs());
      timerChanges.add(
          timer.command() == null ? change.tombstone(ExternalCallEnding.CANCELLED) : change);
    }
    if (!decision.calls().isEmpty()) {
      String origin =
          context.image().clusterId()
              + "/"
              + context.partition().topicId()
              + "/"
              + context.partition().partition();
      timerChanges.addAll(
          ExternalCallRecords.of(
              decision.calls(), commandContext, origin, parts.clusterTime.nowMs()));
    }
    Deletion deletion = states.isEmpty() ? Deletion.NONE : eraser.planDeletion(after, timerChanges);
    ByteBuffer reply = MachineReply.encodeSuccess(decision.reply().apply(after.requireState()));
    List<ListRecord> listChanges = List.of();
    if (!states.isEmpty()) {
      listChanges = parts.lists.computeChanges(machine, after);
      store.requireUnmodified(after);
    }
    return new CommandEffects<>(
        decision.events(), states, deletion, listChanges, timerChanges, decision.messages(), reply);
  }

  /** Returns an upper bound for the records' size, assuming 3 bytes of UTF-8 per character. */
  private long estimateBytes(
      String machineId, CommandEffects<S> effects, @Nullable ByteBuffer idempotencyKey) {
    long overheadPerRecord = MachineRecords.RECORD_OVERHEAD_BYTES + 3L * machineId.length();
    long bytes = effects.reply().remaining();
    if (idempotencyKey != null) {
      // The idempotency key's record holds a second copy of the reply.
      bytes += overheadPerRecord + idempotencyKey.remaining() + effects.reply().remaining();
    }
    for (Payload event : effects.events()) {
      bytes += overheadPerRecord + 3L * event.type().length() + event.bytes().remaining();
    }
    for (TimerRecord timer : effects.timers()) {
      bytes += timer.sizeInBytes();
    }
    for (int i = 0; i < effects.listChanges().size(); i++) {
      bytes += overheadPerRecord + 3L * effects.listChanges().get(i).listName().length();
    }
    return bytes;
  }

  /**
   * Appends a command's events, timer changes and list changes, and returns the resulting state.
   */
  private MachineState<S> appendEffects(MachineState<S> before, CommandEffects<S> effects) {
    MachineState<S> machine = before;
    for (int i = 0; i < effects.events().size(); i++) {
      machine = writer.appendEvent(machine, effects.events().get(i), effects.states().get(i));
    }
    effects.timers().forEach(scheduler::append);
    parts.lists.append(effects.listChanges());
    return machine;
  }

  @Override
  public void appendTimer(TimerRecord change) {
    scheduler.append(change);
  }

  @Override
  public void appendMessage(String senderId, MachineLogic.Message message) {
    sender.append(senderId, List.of(message));
  }

  /**
   * Handles an operator's request to discard the pending messages to a state machine type that does
   * not exist. Returns the reply, or null if the request must wait for a log read or a commit.
   */
  @Nullable ByteBuffer discardMessagesTo(String receiverType) {
    return sender.discard(
        receiverType,
        (machineId, failure) ->
            scheduler.append(
                TimerRecord.ofFailure(
                    machineId, failure, log.nextOffset(), parts.clusterTime.nowMs())));
  }

  /**
   * Continues the messages, timers and external calls that were waiting for the records that have
   * just been committed.
   */
  void afterApply() {
    sender.afterApply();
    scheduler.afterApply();
    if (parts.parkedMessages.size() > 0) {
      // Drain parked messages now. At one batch per tick, a busy sender could refill the queue
      // forever.
      scheduler.fireDue();
    }
    receiver.resume();
  }

  /**
   * Runs the leader's periodic work: it retries message deliveries, expires idempotency keys and
   * fires due timers. All but the retries pause while too much of the log is uncommitted.
   */
  void handleTimePassed() {
    sender.handleTimePassed();
    if (log.isBacklogged()) {
      return;
    }
    parts.keys.removeExpired(log);
    receiver.handleTimePassed();
    if (runner.mayFire()) {
      scheduler.handleTimePassed();
      long dueMs = Math.min(scheduler.nextDelayEndMs(), parts.keys.nextExpiryMs());
      parts.clusterTime.logReadingIfDue(dueMs, log);
    }
  }

  /** Stops the leader's snapshots, timers and message deliveries when the leader epoch ends. */
  void close() {
    writer.close();
    scheduler.close();
    sender.close();
    receiver.close();
  }
}
