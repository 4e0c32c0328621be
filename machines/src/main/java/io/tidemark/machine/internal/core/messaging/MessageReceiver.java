package io.tidemark.machine.internal.core.messaging;

import io.tidemark.common.ErrorCode;
import io.tidemark.internal.metadata.TopicImage;
import io.tidemark.internal.protocol.PartitionId;
import io.tidemark.internal.protocol.TopicName;
import io.tidemark.internal.protocol.replica.SessionResponse;
import io.tidemark.internal.standby.ReplicatedStateContext;
import io.tidemark.internal.standby.ReplicatedStateLog;
import io.tidemark.internal.standby.TimeSlice;
import io.tidemark.machine.internal.core.model.MachineFailure;
import io.tidemark.machine.internal.core.model.MessageEnvelope;
import io.tidemark.machine.internal.core.model.ResultCommand;
import java.nio.ByteBuffer;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;

/**
 * Accepts the messages of deliveries on a leader, each once and in its lane's order. It lives for
 * one epoch.
 *
 * <p>Invariant: a group with the effects of messages ends with their lane's mark (E4).
 */
public final class MessageReceiver {
  /** Runs messages. */
  public interface Runner {
    /** Returns whether the machine is in the heap. Otherwise it starts to load. */
    boolean prepare(String id);

    /** Returns false if no load runs, and {@code then} will not either. */
    boolean afterLoad(String id, Runnable then);

    /**
     * Appends the effects of a message, or parks it.
     *
     * @throws MachineFailure if it can do neither. The message then stays with its sender
     */
    void accept(ReceivedMessage message);
  }

  /** A delivery without an answer. */
  private static final class PendingDelivery {
    private final Delivery delivery;
    private final List<MessageEnvelope> messages;
    private final Consumer<SessionResponse> answer;
    private int accepted;
    private boolean hasPrefetched;
    private boolean awaitsLoad;

    /** Null unless the next message was refused. */
    private MachineFailure refusal;

    PendingDelivery(Delivery delivery, Consumer<SessionResponse> answer) {
      this.delivery = delivery;
      this.messages = delivery.messages().stream().map(MessageEnvelope::read).toList();
      this.answer = answer;
    }

    /** Null after the last one. */
    MessageEnvelope next() {
      return accepted < messages.size() ? messages.get(accepted) : null;
    }

    boolean hasResults() {
      return messages.stream()
          .skip(accepted)
          .anyMatch(it -> it.role() == MessageEnvelope.Role.RESULT);
    }

    void acknowledge() {
      answer.accept(
          refusal != null && accepted == 0
              ? SessionResponse.failed(refusal.error, refusal.getMessage())
              : SessionResponse.of(accepted, List.of()));
    }
  }

  private final ReplicatedStateContext host;
  private final ReplicatedStateLog log;
  private final AcceptedMessageIds marks;
  private final MessageSender sender;
  private final Runner runner;
  private final TimeSlice turn;

  /** At most one for each lane, in the order of their turns. */
  private final Map<PartitionId, PendingDelivery> open = new LinkedHashMap<>();

  private long checkedImage = -1;

  public MessageReceiver(
      ReplicatedStateContext host,
      ReplicatedStateLog log,
      AcceptedMessageIds committed,
      MessageSender sender,
      Runner runner) {
    this.sender = sender;
    this.host = host;
    this.log = log;
    this.marks = committed.copy();
    this.runner = runner;
    this.turn = log.newTurn(this::resume);
  }

  public void delivered(ByteBuffer bytes, Consumer<SessionResponse> answer) {
    PendingDelivery fresh;
    try {
      fresh = new PendingDelivery(Delivery.decode(bytes), answer);
    } catch (IllegalArgumentException e) {
      answer.accept(SessionResponse.failed(ErrorCode.INVALID_REQUEST, e.getMessage()));
      return;
    }
    SessionResponse refusal = refusalOf(fresh);
    if (refusal != null) {
      answer.accept(refusal);
      return;
    }
    while (fresh.next() != null && marks.covers(fresh.delivery.from(), fresh.next())) {
      fresh.accepted++;
    }
    if (fresh.hasResults() && !sender.acknowledgeRequests(fresh.delivery)) {
      // The answer covers only the duplicates, so the other messages are delivered again.
      fresh.acknowledge();
      return;
    }
    PendingDelivery replaced =
        fresh.next() == null ? fresh : open.put(fresh.delivery.from(), fresh);
    if (replaced != null) {
      replaced.acknowledge();
    }
    resume();
  }

  private SessionResponse refusalOf(PendingDelivery it) {
    if (!it.delivery.cluster().equals(Delivery.clusterOf(host.image()))) {
      return SessionResponse.failed(ErrorCode.INVALID_REQUEST, "it belongs to another cluster");
    }
    TopicImage from = host.image().topicsById().get(it.delivery.from().topicId());
    if (from == null || !from.name().equals(TopicName.MACHINES + it.delivery.type())) {
      return SessionResponse.failed(
          ErrorCode.UNKNOWN_TOPIC_OR_PARTITION, "it does not know the sender's topic");
    }
    if (it.messages.stream().anyMatch(one -> ParkedMessages.bytesOf(one) > host.maxBytes())) {
      return SessionResponse.failed(
          ErrorCode.MESSAGE_TOO_LARGE,
          "a message is too large; raise Akka's frame size on all nodes");
    }
    String full = host.diskFull();
    return full == null ? null : SessionResponse.failed(ErrorCode.DISK_FULL, full);
  }

  /** Continues the deliveries that wait for their turn, for a commit or for a machine. */
  public void resume() {
    if (!open.isEmpty()) {
      for (PendingDelivery it : List.copyOf(open.values())) {
        if (!it.awaitsLoad && mayRun()) {
          serve(it);
        }
      }
    }
  }

  private boolean mayRun() {
    return !turn.isPaused() && !log.isBusy();
  }

  private void serve(PendingDelivery it) {
    open.remove(it.delivery.from());
    log.endGroup();
    int marked = it.accepted;
    boolean goesOn = true;
    while (goesOn) {
      goesOn = acceptNext(it) && it.next() != null && mayRun();
      // As for commands, the largest possible step must still fit into the batch.
      if (it.accepted > marked && (!goesOn || log.openBytes() >= host.maxBytes() / 12)) {
        marked = it.accepted;
        marks.append(it.delivery.from(), it.messages.get(marked - 1), log);
        log.endGroup();
      }
    }
    if (it.next() == null || it.refusal != null) {
      it.acknowledge();
    } else {
      open.put(it.delivery.from(), it);
    }
  }

  /** Returns false if the message must wait for its machine, or is refused. */
  private boolean acceptNext(PendingDelivery it) {
    MessageEnvelope next = it.next();
    if (runner.prepare(next.to())) {
      turn.run(() -> accept(it, next));
      return it.refusal == null;
    }
    it.awaitsLoad = runner.afterLoad(next.to(), () -> loaded(it));
    if (!it.hasPrefetched) {
      it.hasPrefetched = true;
      it.messages.stream().skip(it.accepted).forEach(later -> runner.prepare(later.to()));
    }
    return false;
  }

  private void accept(PendingDelivery it, MessageEnvelope next) {
    try {
      long asker = ResultCommand.askerOf(it.delivery.from().topicId());
      runner.accept(new ReceivedMessage(it.delivery.type(), asker, next));
      it.accepted++;
    } catch (MachineFailure e) {
      it.refusal = e;
    }
  }

  /** The message runs without waiting for a turn, because its machine may soon leave the heap. */
  private void loaded(PendingDelivery it) {
    it.awaitsLoad = false;
    if (open.get(it.delivery.from()) == it) {
      serve(it);
    }
  }

  public void timePassed() {
    resume();
    // An open delivery may still move a mark.
    if (checkedImage != host.image().nextOffset() && open.isEmpty()) {
      checkedImage = host.image().nextOffset();
      marks.removeDeleted(host.image(), log);
    }
  }

  /** The runtime refuses the open deliveries. */
  public void close() {
    open.clear();
  }
}
