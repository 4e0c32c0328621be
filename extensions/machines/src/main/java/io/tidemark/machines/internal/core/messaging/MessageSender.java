package io.tidemark.machines.internal.core.messaging;

import io.tidemark.common.ErrorCode;
import io.tidemark.internal.metadata.TopicImage;
import io.tidemark.internal.protocol.LengthPrefixedList;
import io.tidemark.internal.protocol.PartitionId;
import io.tidemark.internal.protocol.TopicName;
import io.tidemark.internal.record.Record;
import io.tidemark.internal.standby.ReplicatedStateContext;
import io.tidemark.internal.standby.ReplicatedStateLog;
import io.tidemark.machines.internal.core.call.StoredFailure;
import io.tidemark.machines.internal.core.messaging.PendingMessages.Target;
import io.tidemark.machines.internal.core.model.MachineFailure;
import io.tidemark.machines.internal.core.model.MachineLogic;
import io.tidemark.machines.internal.core.model.MachineRecords;
import io.tidemark.machines.internal.core.model.MachineReply;
import io.tidemark.machines.internal.core.model.MessageEnvelope;
import io.tidemark.machines.internal.core.model.Payload;
import io.tidemark.machines.internal.core.model.ResultCommand;
import io.tidemark.machines.internal.core.state.RecordLookup;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Queue;
import java.util.Set;
import java.util.TreeMap;
import java.util.UUID;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;

/**
 * Sends messages from one partition's state machines to other state machines, like a transactional
 * outbox. The leader appends each message together with the sender's events, and passes it to the
 * {@link MessageChannel} for the receiving partition only after the commit. A receiver therefore
 * never sees a message from a command that is lost in a failover (E2). An instance lives for one
 * leader epoch.
 */
public final class MessageSender {
  /** What the record of a failure may take in addition to twice the size of its message. */
  private static final int FAILURE_BYTES = 1_500;

  /** The channels to all partitions of one receiving type. */
  private final class Route {
    private final Target target;

    /** The ID of the receiving type's topic, or null while that topic does not exist. */
    private final @Nullable UUID topicId;

    private final List<MessageChannel> channels = new ArrayList<>();

    /**
     * Whether acknowledgements have yet to be written to the log. It starts as true, because this
     * replica may have received some as an earlier leader without committing them.
     */
    private boolean hasUnloggedAcks = true;

    Route(Target target) {
      this.target = target;
      topicId = topicIdOf(target);
      target.repartition(topicId == null ? 1 : context.image().requireTopic(topicId).partitions());
      for (Queue<PendingMessages.Entry> queue : target.queues()) {
        PartitionId receiverPartition =
            topicId == null ? null : new PartitionId(topicId, channels.size());
        channels.add(
            new MessageChannel(sender, receiverPartition, queue, () -> hasUnloggedAcks = true));
      }
    }

    /**
     * Appends a record that says which messages the receivers have acknowledged, if that has
     * changed.
     */
    void appendAcknowledgement() {
      if (hasUnloggedAcks) {
        hasUnloggedAcks = false;
        pending.appendAcknowledgement(target, context.appliedOffset(), log);
      }
    }

    /**
     * Returns whether the receiving type's topic has been created, deleted or recreated since these
     * channels were opened.
     */
    boolean isOutdated() {
      return !Objects.equals(topicId, topicIdOf(target));
    }

    boolean hasWorkDueSoon() {
      return hasUnloggedAcks
          || isOutdated()
          || channels.stream().anyMatch(MessageChannel::hasWorkDueSoon);
    }
  }

  private final MessageChannel.SenderContext sender;
  private final ReplicatedStateContext context;
  private final PendingMessages pending;
  private final ReplicatedStateLog log;
  private final RecordLookup lookup;
  private final Map<Target, Route> routes = new LinkedHashMap<>();
  private final Map<String, ByteBuffer> recordKeysByType = new HashMap<>();

  /** The offsets of uncommitted records that discard messages. */
  private final Set<Long> uncommittedDiscards = new HashSet<>();

  private int uncommittedCount;
  private boolean hasNewMessages;

  public MessageSender(MessageChannel.SenderContext sender, ReplicatedStateLog log) {
    this.sender = sender;
    this.context = sender.context();
    this.pending = sender.pending();
    this.log = log;
    this.lookup = new RecordLookup(context);
    pending.targets().forEach(it -> routes.put(it, new Route(it)));
    maybeSend();
  }

  /** Returns the ID of the receiving type's topic, or null if no node has started that type. */
  private @Nullable UUID topicIdOf(Target target) {
    TopicImage topic = context.image().topicsByName().get(TopicName.MACHINES + target.type);
    return topic == null ? null : topic.id();
  }

  /**
   * Returns an upper bound for the size of these messages' records.
   *
   * @throws MachineFailure if a message is too large for its receiver to park, or leaves too little
   *     room for the reply
   */
  public long validateAndEstimateBytes(String senderId, List<MachineLogic.Message> messages) {
    long bytes = 0;
    for (int i = 0; i < messages.size(); i++) {
      MachineLogic.Message message = messages.get(i);
      Payload command = message.command();
      long parkedBytes = ParkedMessages.estimateBytes(senderId, message.receiverId(), command);
      // A result repeats its request, so leave half of the maximum size for the reply.
      int maxBytes = context.maxBytes() / (message.wantsResult() ? 2 : 1);
      if (parkedBytes > maxBytes) {
        String template = "its message %s to state machine '%s' of type '%s'";
        MachineFailure.requireFits(
            parkedBytes,
            maxBytes,
            template.formatted(command.type(), message.receiverId(), message.receiverType()));
      }
      int textLength =
          senderId.length()
              + message.receiverId().length()
              + message.receiverType().length()
              + command.type().length();
      bytes += MachineRecords.RECORD_OVERHEAD_BYTES + 3L * textLength + command.bytes().remaining();
    }
    return bytes;
  }

  /**
   * Appends a state machine's outgoing messages to the log. They are sent once they are committed.
   */
  public void append(String senderId, List<MachineLogic.Message> messages) {
    for (int i = 0; i < messages.size(); i++) {
      MachineLogic.Message message = messages.get(i);
      int epoch = context.image().requirePartition(context.partition()).leaderEpoch();
      log.append(
          recordKeysByType.computeIfAbsent(message.receiverType(), PendingMessages::keyOf),
          new MessageEnvelope(
                  epoch,
                  log.nextOffset(),
                  senderId,
                  message.receiverId(),
                  roleOf(message),
                  message.command())
              .encode(),
          PendingMessages.HEADERS,
          null);
      uncommittedCount++;
    }
  }

  private static MessageEnvelope.Role roleOf(MachineLogic.Message message) {
    if (message.wantsResult()) {
      return MessageEnvelope.Role.REQUEST;
    }
    return ResultCommand.isResultCommand(message.command())
        ? MessageEnvelope.Role.RESULT
        : MessageEnvelope.Role.COMMAND;
  }

  /**
   * Applies a committed record that adds a message or discards messages. Acknowledgement records
   * are ignored, because the leader removed their messages when the receivers responded.
   */
  public void handleCommitted(Record record) {
    if (PendingMessages.isMessage(record)) {
      Target target = pending.targetOf(record.requireKey());
      Route route = routes.computeIfAbsent(target, Route::new);
      route.channels.get(pending.add(target, record)).maybeCache(record);
      uncommittedCount--;
      hasNewMessages = true;
    } else if (uncommittedDiscards.remove(record.offset())) {
      pending.apply(record);
      recreateRoute(pending.targetOf(record.requireKey()));
    }
  }

  /**
   * Discards the oldest messages to a type that does not exist (E7), as many as can be committed
   * atomically with their failures.
   *
   * @param appendFailure appends the failure for a sender that awaits a result
   * @return a reply whose type field holds the number of discarded messages, and whose bytes are
   *     not empty if more remain; or null if the request must wait for a log read or a commit
   */
  public @Nullable ByteBuffer discard(
      String receiverType, BiConsumer<String, ResultCommand> appendFailure) {
    if (context.image().topicsByName().containsKey(TopicName.MACHINES + receiverType)) {
      throw new MachineFailure(
          ErrorCode.INVALID_REQUEST,
          "type '%s' exists, so its messages can still run; start it, or remove it first"
              .formatted(receiverType));
    }
    Target target =
        pending.targets().stream()
            .filter(it -> it.type.equals(receiverType))
            .findAny()
            .orElse(null);
    List<Long> offsets = target == null ? List.of() : nextToDiscard(target);
    if (target == null || offsets.isEmpty()) {
      return MachineReply.encodeSuccess(new Payload("0", LengthPrefixedList.EMPTY));
    }
    // Until an earlier discard is committed, its messages still look pending, and would fail twice.
    if (!uncommittedDiscards.isEmpty()) {
      return null;
    }
    List<ByteBuffer> values = lookup.tryRead(offsets);
    if (values == null) {
      return null;
    }
    Payload failure =
        ResultCommand.encodeFailure(
            StoredFailure.ofDiscardedMessage(
                "an operator discarded the message, because its receiver's type does not exist"));
    for (ByteBuffer value : values) {
      MessageEnvelope message = MessageEnvelope.read(value);
      if (message.role() == MessageEnvelope.Role.REQUEST) {
        appendFailure.accept(
            message.senderId(), new ResultCommand(0, receiverType, message.payload(), failure));
      }
    }
    uncommittedDiscards.add(
        PendingMessages.appendFirstPendingOffsets(
            target, List.of(offsets.get(offsets.size() - 1) + 1), log));
    context.warn(
        "discards %s messages to type '%s' on request".formatted(offsets.size(), receiverType));
    boolean hasMore = target.queues().stream().mapToLong(Queue::size).sum() > offsets.size();
    return MachineReply.encodeSuccess(
        new Payload(String.valueOf(offsets.size()), ByteBuffer.allocate(hasMore ? 1 : 0)));
  }

  /**
   * Returns the offsets of the oldest messages to a type, as many as can have their failures
   * committed in one batch.
   */
  private List<Long> nextToDiscard(Target target) {
    long remainingBytes = context.maxBytes() / 2;
    long maxMessages = 1 + remainingBytes / FAILURE_BYTES;
    List<PendingMessages.Entry> oldest =
        target.queues().stream()
            .flatMap(it -> it.stream().limit(maxMessages))
            .sorted(Comparator.comparingLong(PendingMessages.Entry::offset))
            .toList();
    List<Long> offsets = new ArrayList<>();
    for (PendingMessages.Entry entry : oldest) {
      remainingBytes -= FAILURE_BYTES + 2L * entry.bytes();
      if (remainingBytes < 0 && !offsets.isEmpty()) {
        break;
      }
      offsets.add(entry.offset());
    }
    return offsets;
  }

  /** Closes the channels to a receiving type, and opens new ones for its current topic. */
  private void recreateRoute(Target target) {
    routeOf(target).channels.forEach(MessageChannel::close);
    routes.put(target, new Route(target));
  }

  /** Starts to send the messages that have just been committed. */
  public void afterApply() {
    if (hasNewMessages) {
      hasNewMessages = false;
      maybeSend();
    }
  }

  /** Sends the next batch on each channel that is ready. */
  private void maybeSend() {
    routes.values().forEach(it -> it.channels.forEach(MessageChannel::maybeSend));
  }

  /**
   * Appends the acknowledgement of all outgoing messages to which this incoming batch may contain
   * replies. The acknowledgement must precede the replies in the log, or a later discard would fail
   * a request that has had its result.
   *
   * @return false if that is not possible yet
   */
  boolean acknowledgeRequests(Delivery results) {
    for (Route route : routes.values()) {
      if (route.target.type.equals(results.type())) {
        if (route.isOutdated()
            || !route.channels.get(results.from().partition()).removeThrough(results.accepted())) {
          return false;
        }
        route.appendAcknowledgement();
      }
    }
    return true;
  }

  /**
   * Logs acknowledgements and retries deliveries. Unless a result has arrived, an acknowledgement
   * can wait for this tick, because losing it only causes a duplicate that the receiver drops.
   */
  public void handleTimePassed() {
    lookup.handleTimePassed();
    for (Target target : pending.targets()) {
      Route route = routeOf(target);
      if (!log.isBacklogged()) {
        route.appendAcknowledgement();
      }
      // A type that starts now must not receive messages whose discard is about to commit.
      if (route.isOutdated() && uncommittedDiscards.isEmpty()) {
        recreateRoute(target);
      }
    }
    maybeSend();
  }

  /**
   * Returns whether the sender needs frequent ticks, because it has messages to deliver,
   * acknowledgements to log or channels to reopen.
   */
  public boolean hasWorkDueSoon() {
    return !routes.isEmpty() && routes.values().stream().anyMatch(Route::hasWorkDueSoon);
  }

  /** Returns the number of unacknowledged messages, including uncommitted ones. */
  public long size() {
    return pending.size() + uncommittedCount;
  }

  /**
   * Fails with {@code MEMORY_FULL} unless there is memory to track the uncommitted messages and
   * this many more.
   */
  public void requireMemory(int additionalMessages) {
    pending.requireMemory((long) uncommittedCount + additionalMessages);
  }

  public MessagesStatus status(long parkedCount) {
    Map<String, String> stallReasons = new TreeMap<>();
    routes.forEach(
        (target, route) ->
            route.channels.forEach(
                channel -> stallReasons.computeIfAbsent(target.type, it -> channel.stallReason())));
    long ageMs = pending.size() == 0 ? 0 : pending.oldestAgeMs(log.timestamp());
    return new MessagesStatus(
        pending.size(), parkedCount, ageMs, Collections.unmodifiableMap(stallReasons));
  }

  public void close() {
    routes.values().forEach(it -> it.channels.forEach(MessageChannel::close));
  }

  private Route routeOf(Target target) {
    Route route = routes.get(target);
    if (route == null) {
      throw new IllegalStateException("the leader must have a route to the type " + target.type);
    }
    return route;
  }
}
