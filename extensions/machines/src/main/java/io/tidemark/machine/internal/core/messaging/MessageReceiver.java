package io.tidemark.machine.internal.core.messaging;

import org.jspecify.annotations.Nullable;
import io.tidemark.common.ErrorCode;
import io.tidemark.internal.metadata.TopicImage;
import io.tidemark.internal.protocol.PartitionId;
import io.tidemark.internal.protocol.TopicName;
import io.tidemark.internal.protocol.replica.SessionResponse;
import io.tidemark.internal.protocol.replica.SessionResponse.Delivered;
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
 * Receives batches of messages from other state machines on a partition's leader, drops duplicates,
 * and runs the remaining messages as commands in the order in which each partition sent them. An
 * instance lives for one leader epoch.
 *
 * <p>Invariant: the effects of messages commit atomically with the ID of the last message accepted
 * from the sending partition, so a batch that is resent after a failover takes effect only once
 * (E4).
 */
public final class MessageReceiver {
  /** Runs received messages as commands of their state machines. */
  public interface Runner {
    /**
     * Returns whether the state machine is ready for a message, and otherwise starts to load it.
     */
    boolean prepare(String id);

    /**
     * Runs {@code then} once the state machine is loaded. Returns false, and never runs the
     * callback, if no load can be started.
     */
    boolean afterLoad(String id, Runnable then);

    /**
     * Appends the effects of a message, or parks it.
     *
     * @throws MachineFailure if it can do neither. The message then stays with its sender
     */
    void accept(ReceivedMessage message);
  }

  /** A received batch whose sender is still waiting for the response. */
  private static final class PendingDelivery {
    private final Delivery delivery;
    private final List<MessageEnvelope> messages;
    private final Consumer<SessionResponse> answer;
    private int accepted;
    private boolean hasPrefetched;
    private boolean awaitsLoad;

    /** Why the next message could be neither run nor parked, or null. */
    private @Nullable MachineFailure refusal;

    PendingDelivery(Delivery delivery, Consumer<SessionResponse> answer) {
      this.delivery = delivery;
      this.messages = delivery.messages().stream().map(MessageEnvelope::read).toList();
      this.answer = answer;
    }

    /** Returns the first message that is not yet accepted. */
    MessageEnvelope next() {
      return messages.get(accepted); }

boolean hasNext() { return accepted < messages.size(); }

    /** Returns whether any of the remaining messages is the reply to, or the failure of, a message that this partition has sent. */
    boolean hasResults() {
      return messages.stream()
          .skip(accepted)
          .anyMatch(it -> it.role() == MessageEnvelope.Role.RESULT);
    }

    /** Tells the sender how many messages were accepted, or why the first one was rejected. */
    void acknowledge() {
      if (refusal != null && accepted == 0) { answer.accept(SessionResponse.failed(refusal.error, refusal.getMessage())); } else { answer.accept(new Delivered(accepted)); }
    }
  }

  private final ReplicatedStateContext host;
  private final ReplicatedStateLog log;
  private final AcceptedMessageIds acceptedIds;
  private final MessageSender sender;
  private final Runner runner;
  private final TimeSlice turn;

  /** At most one delivery per sending partition, in the order in which they are served. */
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
    this.acceptedIds = committed.copy();
    this.runner = runner;
    this.turn = log.newTurn(this::resume);
  }

  /** Validates a batch from another partition's leader, skips the duplicates and queues the other messages to run. The batch replaces any unfinished batch from the same partition. */
  public void delivered(ByteBuffer bytes, Consumer<SessionResponse> answer) {
    PendingDelivery fresh;
    try {
      fresh = new PendingDelivery(Delivery.decode(bytes), answer);
    } catch (IllegalArgumentException e) {
      answer.accept(SessionResponse.failed(ErrorCode.INVALID_REQUEST, String.valueOf(e.getMessage())));
      return;
    }
    SessionResponse refusal = refusalOf(fresh);
    if (refusal != null) {
      answer.accept(refusal);
      return;
    }
    while (fresh.hasNext() && acceptedIds.covers(fresh.delivery.from(), fresh.next())) {
      fresh.accepted++;
    }
    if (fresh.hasResults() && !sender.acknowledgeRequests(fresh.delivery)) {
      // Results must wait until their requests' acknowledgement is logged. Acknowledge only the
      // duplicates, so that the sender delivers the other messages again.
      fresh.acknowledge();
      return;
    }
    if (fresh.hasNext()) {
PendingDelivery replaced = open.put(fresh.delivery.from(), fresh);
if (replaced != null) { replaced.acknowledge(); }
} else {
// All messages were duplicates.
fresh.acknowledge();
}
    resume();
  }

  /** Returns the error response if the whole batch must be rejected, or null if its messages may run. */
  private @Nullable SessionResponse refusalOf(PendingDelivery pending) {
    if (!pending.delivery.cluster().equals(Delivery.clusterOf(host.image()))) {
      return SessionResponse.failed(ErrorCode.INVALID_REQUEST, "it belongs to another cluster");
    }
    TopicImage from = host.image().topicsById().get(pending.delivery.from().topicId());
    if (from == null || !from.name().equals(TopicName.MACHINES + pending.delivery.type())) {
      return SessionResponse.failed(
          ErrorCode.UNKNOWN_TOPIC_OR_PARTITION, "it does not know the sender's topic");
    }
    if (pending.messages.stream().anyMatch(one -> ParkedMessages.bytesOf(one) > host.maxBytes())) {
      return SessionResponse.failed(
          ErrorCode.MESSAGE_TOO_LARGE,
          "a message is too large; raise Akka's frame size on all nodes");
    }
    String full = host.diskFull();
    return full == null ? null : SessionResponse.failed(ErrorCode.DISK_FULL, full);
  }

  /** Continues the deliveries that were waiting for a time slice, a commit or a state machine. */
  public void resume() {
    if (!open.isEmpty()) {
      for (PendingDelivery pending : List.copyOf(open.values())) {
        if (!pending.awaitsLoad && mayRun()) {
          serve(pending);
        }
      }
    }
  }

  /** Returns whether another message may run, which requires time left in the time slice and a log without too many uncommitted records. */
  private boolean mayRun() {
    return !turn.isPaused() && !log.isBusy();
  }

  /** Runs a batch's messages until one must wait or is rejected, and appends the last accepted ID. Then it responds to the sender, or queues the rest of the batch behind the other senders' batches. */
  private void serve(PendingDelivery pending) {
    open.remove(pending.delivery.from());
    log.endGroup();
    int recorded = pending.accepted;
    boolean goesOn = true;
    while (goesOn) {
      goesOn = acceptNext(pending) && pending.hasNext() && mayRun();
      // End the atomic group of records while it is still small, or the largest possible effects of
      // the next message might not fit into the same record batch.
      if (pending.accepted > recorded && (!goesOn || log.openBytes() >= host.maxBytes() / 12)) {
        recorded = pending.accepted;
        acceptedIds.append(pending.delivery.from(), pending.messages.get(recorded - 1), log);
        log.endGroup();
      }
    }
    if (!pending.hasNext() || pending.refusal != null) {
      pending.acknowledge();
    } else {
      open.put(pending.delivery.from(), pending);
    }
  }

  /** Runs the batch's next message. Returns false if the message is rejected, or must wait for its state machine to load. */
  private boolean acceptNext(PendingDelivery pending) {
    MessageEnvelope next = pending.next();
    if (runner.prepare(next.to())) {
      turn.run(() -> accept(pending, next));
      return pending.refusal == null;
    }
    pending.awaitsLoad = runner.afterLoad(next.to(), () -> loaded(pending));
    if (!pending.hasPrefetched) {
      pending.hasPrefetched = true;
      pending.messages.stream().skip(pending.accepted).forEach(later -> runner.prepare(later.to()));
    }
    return false;
  }

  /** Passes a message to its state machine, and counts it as accepted or remembers why it was rejected. */
  private void accept(PendingDelivery pending, MessageEnvelope next) {
    try {
      long asker = ResultCommand.askerOf(pending.delivery.from().topicId());
      runner.accept(new ReceivedMessage(pending.delivery.type(), asker, next));
      pending.accepted++;
    } catch (MachineFailure e) {
      pending.refusal = e;
    }
  }

  /** Continues a batch as soon as the next message's receiver is loaded, because the receiver could be passivated again before the next time slice. */
  private void loaded(PendingDelivery pending) {
    pending.awaitsLoad = false;
    if (open.get(pending.delivery.from()) == pending) {
      serve(pending);
    }
  }

  /** Continues the waiting batches, and forgets the last accepted IDs of senders whose topic was deleted. */
  public void timePassed() {
    resume();
    // Wait for pending deliveries, which could write a removed sender's last accepted ID again.
    if (checkedImage != host.image().nextOffset() && open.isEmpty()) {
      checkedImage = host.image().nextOffset();
      acceptedIds.removeDeleted(host.image(), log);
    }
  }

  /** Drops the unfinished deliveries. The replication layer sends their senders an error. */
  public void close() {
    open.clear();
  }
}
