package io.tidemark.machine.internal.core;

import org.jspecify.annotations.Nullable;
import io.tidemark.common.ErrorCode;
import io.tidemark.internal.standby.ReplicatedStateContext;
import io.tidemark.internal.standby.ReplicatedStateLog;
import io.tidemark.machine.internal.core.DeletedMachineEraser.Deletion;
import io.tidemark.machine.internal.core.call.ExternalCallEnding;
import io.tidemark.machine.internal.core.lists.ListRecord;
import io.tidemark.machine.internal.core.messaging.MessageReceiver;
import io.tidemark.machine.internal.core.messaging.MessageSender;
import io.tidemark.machine.internal.core.messaging.ReceivedMessage;
import io.tidemark.machine.internal.core.model.ExternalCallRecords;
import io.tidemark.machine.internal.core.model.MachineCall;
import io.tidemark.machine.internal.core.model.MachineFailure;
import io.tidemark.machine.internal.core.model.MachineLogic;
import io.tidemark.machine.internal.core.model.MachineRecords;
import io.tidemark.machine.internal.core.model.MachineReply;
import io.tidemark.machine.internal.core.model.MachineState;
import io.tidemark.machine.internal.core.model.MessageEnvelope;
import io.tidemark.machine.internal.core.model.Payload;
import io.tidemark.machine.internal.core.model.TimerRecord;
import io.tidemark.machine.internal.core.state.MachineStore;
import io.tidemark.machine.internal.core.state.MachineWriter;
import io.tidemark.machine.internal.core.timers.TimerScheduler;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;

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
  public static final int RESERVE_BYTES = 4 << 10;

  /**
   * The number of pending or parked messages and external calls at which a partition rejects client
   * commands that would add more.
   */
  private static final int MAX_PENDING = 100_000;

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
  final MachineInspector<S> inspections;
  private final MachineHostComponents<S> parts;
  private final MachineLogic<S> logic;
  private final ReplicatedStateContext host;
  private final MachineStore<S> store;
  private final ReplicatedStateLog log;
  private final TimerAndMessageRunner<S> runner;
  private final DeletedMachineEraser<S> eraser;
  private final long firstRevision;

  CommandExecutor(MachineHostComponents<S> parts, ReplicatedStateLog log) {
    this.parts = parts;
    this.logic = parts.logic;
    this.host = parts.host;
    this.store = parts.store;
    this.log = log;
    this.firstRevision = host.hosting().firstRevision();
    this.writer = new MachineWriter<>(logic, host, log, parts.problems);
    this.eraser = new DeletedMachineEraser<>(parts, writer, log);
    this.runner = new TimerAndMessageRunner<>(parts, this, eraser, log);
    this.scheduler = new TimerScheduler(host, log, parts.clusterTime, parts.timers, runner);
    this.sender = new MessageSender(parts.sender, log);
    PendingWorkSearch search =
        new PendingWorkSearch(parts.timers, scheduler, parts.outgoing, sender, log);
    this.inspections = new MachineInspector<>(host, logic, store, search);
    this.receiver = new MessageReceiver(host, log, parts.acceptedIds, sender, runner);
  }

  @Override
  public @Nullable MachineState<S> newest(String id) {
    MachineState<S> tip = writer.find(id);
    if (tip != null && store.isSpoiled(tip)) {
      // A handler has mutated this state. It can be reloaded once its records are committed.
      return null;
    }
    if (tip == null) { tip = parts.findCommitted(id); }
    if (tip == null) {
      store.load(id, null);
    }
    return tip;
  }

  @Override
  public ByteBuffer run(
      MachineState<S> tip,
      Payload command,
      @Nullable TimerRecord fired,
      @Nullable ReceivedMessage received,
      @Nullable ByteBuffer key) {
    Outcome<S> outcome = store.handle(tip, command, it -> decide(it, command));
    List<TimerRecord> changes = outcome.timers();
    if (fired != null) {
      changes.add(0, fired);
    }
    List<MachineLogic.Message> messages = messagesOf(outcome, received);
    long bytes = bytesOf(tip.id(), outcome, key) + sender.checkedBytesOf(tip.id(), messages);
    requireStepFits(bytes, changes.size() + messages.size());
    // Limits apply to clients first. Timers and messages must keep running when memory is full,
    // because that is how their memory is freed.
    boolean isOfClient = fired == null && received == null;
    if (isOfClient && !messages.isEmpty()) {
      requireRoom();
      sender.requireRoom(messages.size());
    } else if (messages.size() > 1) {
// A handler that sends several messages can make the backlog grow without bound.
      parts.outgoing.requireOverdraft(sender.size(), "pending");
    }
    if (isOfClient && !changes.isEmpty() && changes.stream().anyMatch(scheduler::addsCall)) {
      requireRoom();
    }
    requireIndexRoom(tip, outcome, isOfClient);
    // Allow a deletion even if memory is full, since it frees more than its idempotency key takes.
    if (key != null && !(outcome.isEmpty() && tip.offset() >= 0)) {
      parts.keys.requireRoom();
    }
    if (!changes.isEmpty()) {
      scheduler.requireUnusedCallKeys(changes);
      scheduler.requireRoom(changes);
    }
    MachineState<S> after = append(tip, outcome);
    sender.append(tip.id(), messages);
    parts.fullest.ran(tip.id(), after.requireState());
    long room = host.maxBytes() - RESERVE_BYTES - bytes;
    if (key != null) {
      room = parts.keys.append(key, command, outcome.reply(), room, log);
    }
    if (outcome.isEmpty()) {
      eraser.appendTombstone(tip.id());
    } else if (outcome.deletion() == Deletion.LATER) {
      writer.abandonSnapshot(tip.id());
    } else if (!outcome.events().isEmpty()) {
      writer.snapshotIfDue(after, room);
    }
    parts.countCommand();
    return outcome.reply();
  }

  /**
   * Fails the command if its records and its reply are too large to commit atomically.
   *
   * @param actions the number of the command's timers, messages and external calls
   */
  private void requireStepFits(long bytes, int actions) {
    int maxBytes = host.maxBytes() - RESERVE_BYTES;
    if (bytes > maxBytes) {
      String advice = "";
if (actions >= FAN_OUT_ACTIONS) { advice = ". One step cannot hold its %s external calls, messages and timers. Use a fan-out with a window: start some of them, and one more with each result (see the guide 'Sagas and external calls')"
                  .formatted(actions); }
      throw new MachineFailure(
          ErrorCode.MESSAGE_TOO_LARGE,
          "its effects and its reply: %s bytes; allowed: %s%s".formatted(bytes, maxBytes, advice));
    }
  }

  /** Returns the handler's messages, followed by the reply if the sender awaits one (E5). */
  private List<MachineLogic.Message> messagesOf(Outcome<S> outcome, @Nullable ReceivedMessage received) {
    if (received == null || received.envelope().role() != MessageEnvelope.Role.REQUEST) {
      return outcome.messages();
    }
    Payload reply = MachineReply.decode(outcome.reply()).requireValue();
    List<MachineLogic.Message> all = new ArrayList<>(outcome.messages());
    all.add(received.answer(logic.name(), reply));
    return all;
  }

  /** Fails the command if there is no memory to index a state machine that it creates or, for a client's command, for the list entries that it adds. */
  private void requireIndexRoom(MachineState<S> tip, Outcome<S> outcome, boolean isOfClient) {
    boolean isNew = tip.offset() < 0 && !outcome.events().isEmpty() && !outcome.isEmpty();
    if (isNew) {
      store.requireRoom(isOfClient);
    }
    if (isOfClient) {
      parts.lists.requireRoom(outcome.entries());
    }
  }

  /** Fails the command with {@code OVERLOADED} if the partition has too many unfinished messages and external calls. */
  private void requireRoom() {
    long pending = sender.size() + parts.parkedMessages.size() + parts.timers.callsAndResults();
    if (pending >= MAX_PENDING) {
      throw new MachineFailure(
          ErrorCode.OVERLOADED,
          "its partition has %s pending or parked messages and external calls; allowed: %s. Retry later; 'tidemark status' shows what they wait for"
              .formatted(pending, MAX_PENDING));
    }
  }

  /**
   * Everything that a command's handlers have produced, before any of it is appended.
   *
   * @param states the state after each event
   */
  private record Outcome<S>(
      List<Payload> events,
      List<MachineState<S>> states,
      Deletion deletion,
      List<ListRecord> entries,
      List<TimerRecord> timers,
      List<MachineLogic.Message> messages,
      ByteBuffer reply) {
    /** Returns whether a tombstone for the state machine must follow the command's events. */
    boolean isEmpty() {
      return deletion == Deletion.NOW;
    }
  }

  /**
   * Runs the handlers without appending anything. The new state is computed from the serialized
   * events, exactly as the followers will compute it.
   */
  private Outcome<S> decide(MachineState<S> tip, Payload command) {
    MachineLogic.Context context =
        new MachineLogic.Context(
            tip.id(),
            firstRevision + log.nextRevision(),
            log.timestamp(),
            Math.min(log.version(), logic.settings().version()));
    MachineLogic.Decision<S> decision = logic.decide(tip.requireState(), command, context);
    List<MachineState<S>> states = new ArrayList<>(decision.events().size());
    MachineState<S> after = tip;
    for (Payload event : decision.events()) {
      after =
          after.afterEvent(
              log.nextOffset() + states.size(), event, logic.apply(after.requireState(), event));
      states.add(after);
    }
    List<TimerRecord> changes = new ArrayList<>();
    for (MachineLogic.Timer timer : decision.timers()) {
      if (MachineCall.checked("key of a timer", timer.key()).startsWith(RESERVED_KEY_PREFIX)) {
        throw new IllegalArgumentException(
            "the key '%.50s' of a timer must not begin with '%s'"
                .formatted(timer.key(), RESERVED_KEY_PREFIX));
      }
      TimerRecord change = new TimerRecord(tip.id(), timer, parts.clusterTime.read());
      changes.add(timer.command() == null ? change.endedAs(ExternalCallEnding.CANCELLED) : change);
    }
    if (!decision.calls().isEmpty()) {
      String origin =
          host.image().clusterId()
              + "/"
              + host.partition().topicId()
              + "/"
              + host.partition().partition();
      changes.addAll(
          ExternalCallRecords.of(decision.calls(), context, origin, parts.clusterTime.read()));
    }
    Deletion deletion = states.isEmpty() ? Deletion.NONE : eraser.plan(after, changes);
    ByteBuffer reply = MachineReply.of(decision.reply().apply(after.requireState()));
    List<ListRecord> entries = List.of();
    if (!states.isEmpty()) {
      entries = parts.lists.changes(tip, after);
      store.requireIntact(after);
    }
    return new Outcome<>(
        decision.events(), states, deletion, entries, changes, decision.messages(), reply);
  }

  /** Returns an upper bound for the records' size, assuming 3 bytes of UTF-8 per character. */
  private long bytesOf(String id, Outcome<S> outcome, @Nullable ByteBuffer key) {
    long perRecord = MachineRecords.RECORD_BYTES + 3L * id.length();
    long bytes = outcome.reply().remaining();
    if (key != null) {
// The idempotency key's record holds a second copy of the reply.
bytes += perRecord + key.remaining() + outcome.reply().remaining(); }
    for (Payload event : outcome.events()) {
      bytes += perRecord + 3L * event.type().length() + event.bytes().remaining();
    }
    for (TimerRecord timer : outcome.timers()) {
      bytes += timer.sizeInBytes();
    }
    for (int i = 0; i < outcome.entries().size(); i++) {
      bytes += perRecord + 3L * outcome.entries().get(i).list().length();
    }
    return bytes;
  }

  /** Appends a command's events, timer changes and list changes, and returns the resulting state. */
  private MachineState<S> append(MachineState<S> before, Outcome<S> outcome) {
    MachineState<S> tip = before;
    for (int i = 0; i < outcome.events().size(); i++) {
      tip = writer.appendEvent(tip, outcome.events().get(i), outcome.states().get(i));
    }
    outcome.timers().forEach(scheduler::append);
    parts.lists.append(outcome.entries());
    return tip;
  }

  @Override
  public void appendTimer(TimerRecord change) {
    scheduler.append(change);
  }

  @Override
  public void appendMessage(String from, MachineLogic.Message message) {
    sender.append(from, List.of(message));
  }

  /** Handles an operator's request to discard the pending messages to a state machine type that does not exist. Returns the reply, or null if the request must wait for a log read or a commit. */
  @Nullable ByteBuffer discardMessagesTo(String type) {
    return sender.discard(
        type,
        (id, failure) ->
            scheduler.append(
                TimerRecord.ofFailure(id, failure, log.nextOffset(), parts.clusterTime.read())));
  }

  /** Continues the messages, timers and external calls that were waiting for the records that have just been committed. */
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

  /** Runs the leader's periodic work: it retries message deliveries, expires idempotency keys and fires due timers. All but the retries pause while too much of the log is uncommitted. */
  void timePassed() {
    sender.timePassed();
    if (log.isBusy()) {
      return;
    }
    parts.keys.removeExpired(log);
    receiver.timePassed();
    if (runner.mayFire()) {
      scheduler.timePassed();
      long dueMs = Math.min(scheduler.nextDelayEnd(), parts.keys.nextExpiry());
      parts.clusterTime.checkpointIfDue(dueMs, log);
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
