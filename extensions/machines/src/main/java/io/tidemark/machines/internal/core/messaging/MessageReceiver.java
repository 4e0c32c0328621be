package io.tidemark.machines.internal.core.messaging;

import io.tidemark.common.ErrorCode;
import io.tidemark.internal.metadata.TopicImage;
import io.tidemark.internal.protocol.PartitionId;
import io.tidemark.internal.protocol.TopicName;
import io.tidemark.internal.protocol.replica.SessionResponse;
import io.tidemark.internal.protocol.replica.SessionResponse.Delivered;
import io.tidemark.internal.standby.ReplicatedStateContext;
import io.tidemark.internal.standby.ReplicatedStateLog;
import io.tidemark.internal.standby.TimeSlice;
import io.tidemark.machines.internal.core.model.MachineFailure;
import io.tidemark.machines.internal.core.model.MessageEnvelope;
import io.tidemark.machines.internal.core.model.ResultCommand;
import java.nio.ByteBuffer;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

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
    boolean ensureLoaded(String machineId);

    /**
     * Runs {@code callback} once the state machine is loaded. Returns false, and never runs the
     * callback, if no load can be started.
     */
    boolean runAfterLoad(String machineId, Runnable callback);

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
    private final Consumer<SessionResponse> respond;
    private int acceptedCount;
    private boolean hasPrefetched;
    private boolean isAwaitingLoad;

    /** Why the next message could be neither run nor parked, or null. */
    private @Nullable MachineFailure rejection;

    PendingDelivery(Delivery delivery, Consumer<SessionResponse> respond) {
      this.delivery = delivery;
      this.messages = delivery.messages().stream().map(MessageEnvelope::read).toList();
      this.respond = respond;
    }

    /** Returns the first message that is not yet accepted. */
    MessageEnvelope next() {
      return messages.get(acceptedCount);
    }

    boolean hasNext() {
      return acceptedCount < messages.size();
    }

    /**
     * Returns whether any of the remaining messages is the reply to, or the failure of, a message
     * that this partition has sent.
     */
    boolean hasResults() {
      return messages.stream()
          .skip(acceptedCount)
          .anyMatch(it -> it.role() == MessageEnvelope.Role.RESULT);
    }

    /** Tells the sender how many messages were accepted, or why the first one was rejected. */
    void sendResponse() {
      if (rejection != null && acceptedCount == 0) {
        respond.accept(SessionResponse.failed(rejection.error, rejection.getMessage()));
      } else {
        respond.accept(new Delivered(acceptedCount));
      }
    }
  }

  private final ReplicatedStateContext context;
  private final ReplicatedStateLog log;
  private final AcceptedMessageIds acceptedIds;
  private final MessageSender sender;
  private final Runner runner;
  private final TimeSlice timeSlice;

  /** At most one delivery per sending partition, in the order in which they are served. */
  private final Map<PartitionId, PendingDelivery> pendingDeliveries = new LinkedHashMap<>();

  private long checkedMetadataOffset = -1;

  public MessageReceiver(
      ReplicatedStateContext context,
      ReplicatedStateLog log,
      AcceptedMessageIds committed,
      MessageSender sender,
      Runner runner) {
    this.sender = sender;
    this.context = context;
    this.log = log;
    this.acceptedIds = committed.copy();
    this.runner = runner;
    this.timeSlice = log.newTimeSlice(this::resume);
  }

  /**
   * Validates a batch from another partition's leader, skips the duplicates and queues the other
   * messages to run. The batch replaces any unfinished batch from the same partition.
   */
  public void handleDelivery(ByteBuffer bytes, Consumer<SessionResponse> respond) {
    PendingDelivery received;
    try {
      received = new PendingDelivery(Delivery.decode(bytes), respond);
    } catch (IllegalArgumentException e) {
      respond.accept(
          SessionResponse.failed(ErrorCode.INVALID_REQUEST, String.valueOf(e.getMessage())));
      return;
    }
    SessionResponse rejection = findRejection(received);
    if (rejection != null) {
      respond.accept(rejection);
      return;
    }
    while (received.hasNext()
        && acceptedIds.isDuplicate(received.delivery.from(), received.next())) {
      received.acceptedCount++;
    }
    if (received.hasResults() && !sender.acknowledgeRequests(received.delivery)) {
      // Results must wait until their requests' acknowledgement is logged. Acknowledge only the
      // duplicates, so that the sender delivers the other messages again.
      received.sendResponse();
      return;
    }
    if (received.hasNext()) {
      PendingDelivery replaced = pendingDeliveries.put(received.delivery.from(), received);
      if (replaced != null) {
        replaced.sendResponse();
      }
    } else {
      // All messages were duplicates.
      received.sendResponse();
    }
    resume();
  }

  /**
   * Returns the error response if the whole batch must be rejected, or null if its messages may
   * run.
   */
  private @Nullable SessionResponse findRejection(PendingDelivery pending) {
    if (!pending.delivery.cluster().equals(Delivery.clusterIdOf(context.image()))) {
      return SessionResponse.failed(ErrorCode.INVALID_REQUEST, "it belongs to another cluster");
    }
    TopicImage senderTopic = context.image().topicsById().get(pending.delivery.from().topicId());
    if (senderTopic == null
        || !senderTopic.name().equals(TopicName.MACHINES + pending.delivery.type())) {
      return SessionResponse.failed(
          ErrorCode.UNKNOWN_TOPIC_OR_PARTITION, "it does not know the sender's topic");
    }
    if (pending.messages.stream()
        .anyMatch(message -> ParkedMessages.estimateBytes(message) > context.maxBytes())) {
      return SessionResponse.failed(
          ErrorCode.MESSAGE_TOO_LARGE,
          "a message is too large; raise Akka's frame size on all nodes");
    }
    String diskFullReason = context.diskFullReason();
    return diskFullReason == null
        ? null
        : SessionResponse.failed(ErrorCode.DISK_FULL, diskFullReason);
  }

  /** Continues the deliveries that were waiting for a time slice, a commit or a state machine. */
  public void resume() {
    if (!pendingDeliveries.isEmpty()) {
      for (PendingDelivery pending : List.copyOf(pendingDeliveries.values())) {
        if (!pending.isAwaitingLoad && mayRun()) {
          processDelivery(pending);
        }
      }
    }
  }

  /**
   * Returns whether another message may run, which requires time left in the time slice and a log
   * without too many uncommitted records.
   */
  private boolean mayRun() {
    return !timeSlice.isPaused() && !log.isBacklogged();
  }

  /**
   * Runs a batch's messages until one must wait or is rejected, and appends the last accepted ID.
   * Then it responds to the sender, or queues the rest of the batch behind the other senders'
   * batches.
   */
  private void processDelivery(PendingDelivery pending) {
    pendingDeliveries.remove(pending.delivery.from());
    log.endGroup();
    int loggedCount = pending.acceptedCount;
    boolean canContinue = true;
    while (canContinue) {
      canContinue = acceptNext(pending) && pending.hasNext() && mayRun();
      // End the atomic group of records while it is still small, or the largest possible effects of
      // the next message might not fit into the same record batch.
      if (pending.acceptedCount > loggedCount
          && (!canContinue || log.currentGroupBytes() >= context.maxBytes() / 12)) {
        loggedCount = pending.acceptedCount;
        acceptedIds.append(pending.delivery.from(), pending.messages.get(loggedCount - 1), log);
        log.endGroup();
      }
    }
    if (!pending.hasNext() || pending.rejection != null) {
      pending.sendResponse();
    } else {
      pendingDeliveries.put(pending.delivery.from(), pending);
    }
  }

  /**
   * Runs the batch's next message. Returns false if the message is rejected, or must wait for its
   * state machine to load.
   */
  private boolean acceptNext(PendingDelivery pending) {
    MessageEnvelope next = pending.next();
    if (runner.ensureLoaded(next.receiverId())) {
      timeSlice.run(() -> accept(pending, next));
      return pending.rejection == null;
    }
    pending.isAwaitingLoad = runner.runAfterLoad(next.receiverId(), () -> handleLoaded(pending));
    if (!pending.hasPrefetched) {
      pending.hasPrefetched = true;
      pending.messages.stream()
          .skip(pending.acceptedCount)
          .forEach(later -> runner.ensureLoaded(later.receiverId()));
    }
    return false;
  }

  /**
   * Passes a message to its state machine, and counts it as accepted or remembers why it was
   * rejected.
   */
  private void accept(PendingDelivery pending, MessageEnvelope next) {
    try {
      long senderTopicHash = ResultCommand.topicHashOf(pending.delivery.from().topicId());
      runner.accept(new ReceivedMessage(pending.delivery.type(), senderTopicHash, next));
      pending.acceptedCount++;
    } catch (MachineFailure e) {
      pending.rejection = e;
    }
  }

  /**
   * Continues a batch as soon as the next message's receiver is loaded, because the receiver could
   * be passivated again before the next time slice.
   */
  private void handleLoaded(PendingDelivery pending) {
    pending.isAwaitingLoad = false;
    if (pendingDeliveries.get(pending.delivery.from()) == pending) {
      processDelivery(pending);
    }
  }

  /**
   * Continues the waiting batches, and forgets the last accepted IDs of senders whose topic was
   * deleted.
   */
  public void handleTimePassed() {
    resume();
    // Wait for pending deliveries, which could write a removed sender's last accepted ID again.
    if (checkedMetadataOffset != context.image().nextOffset() && pendingDeliveries.isEmpty()) {
      checkedMetadataOffset = context.image().nextOffset();
      acceptedIds.removeDeletedSenders(context.image(), log);
    }
  }

  /** Drops the unfinished deliveries. The replication layer sends their senders an error. */
  public void close() {
    pendingDeliveries.clear();
  }
}
