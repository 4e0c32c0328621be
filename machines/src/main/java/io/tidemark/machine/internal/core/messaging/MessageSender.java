package io.tidemark.machine.internal.core.messaging;

import io.tidemark.common.ErrorCode;
import io.tidemark.internal.metadata.TopicImage;
import io.tidemark.internal.protocol.LengthPrefixedList;
import io.tidemark.internal.protocol.PartitionId;
import io.tidemark.internal.protocol.TopicName;
import io.tidemark.internal.record.Record;
import io.tidemark.internal.standby.ReplicatedStateContext;
import io.tidemark.internal.standby.ReplicatedStateLog;
import io.tidemark.machine.internal.core.messaging.PendingMessages.Target;
import io.tidemark.machine.internal.core.model.MachineFailure;
import io.tidemark.machine.internal.core.model.MachineLogic;
import io.tidemark.machine.internal.core.model.MachineRecords;
import io.tidemark.machine.internal.core.model.MachineReply;
import io.tidemark.machine.internal.core.model.MessageEnvelope;
import io.tidemark.machine.internal.core.model.Payload;
import io.tidemark.machine.internal.core.model.ResultCommand;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Collections;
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

/**
 * Appends a leader's messages, and passes the committed ones to their lanes (E2). It lives for one
 * epoch.
 */
public final class MessageSender {
  /** The lanes to one topic. */
  private final class Route {
    private final Target target;

    /** Null while the type has none. */
    private final UUID topic;

    private final List<MessageChannel> lanes = new ArrayList<>();

    /** True at first, because this replica may have led before, and lost its last records. */
    private boolean isAheadOfLog = true;

    Route(Target target) {
      this.target = target;
      topic = topicOf(target);
      target.spreadOver(topic == null ? 1 : host.image().topicsById().get(topic).partitions());
      for (Queue<PendingMessages.Entry> queue : target.queues) {
        PartitionId to = topic == null ? null : new PartitionId(topic, lanes.size());
        lanes.add(new MessageChannel(sender, to, queue, () -> isAheadOfLog = true));
      }
    }

    boolean isOutdated() {
      return !Objects.equals(topic, topicOf(target));
    }

    boolean isDueSoon() {
      return isAheadOfLog || isOutdated() || lanes.stream().anyMatch(MessageChannel::isDueSoon);
    }
  }

  private final MessageChannel.Sender sender;
  private final ReplicatedStateContext host;
  private final PendingMessages pending;
  private final ReplicatedStateLog log;
  private final Map<Target, Route> routes = new LinkedHashMap<>();
  private final Map<String, ByteBuffer> keys = new HashMap<>();

  /** The offsets of the uncommitted ones. */
  private final Set<Long> discards = new HashSet<>();

  private int uncommitted;
  private boolean hasNews;

  public MessageSender(MessageChannel.Sender sender, ReplicatedStateLog log) {
    this.sender = sender;
    this.host = sender.host();
    this.pending = sender.pending();
    this.log = log;
    pending.targets().forEach(it -> routes.put(it, new Route(it)));
    advance();
  }

  private UUID topicOf(Target target) {
    TopicImage topic = host.image().topicsByName().get(TopicName.MACHINES + target.type);
    return topic == null ? null : topic.id();
  }

  /**
   * The most that the records of these messages take.
   *
   * @throws MachineFailure if a receiver could not park one, or could hardly answer it
   */
  public long checkedBytesOf(String from, List<MachineLogic.Message> messages) {
    long bytes = 0;
    for (int i = 0; i < messages.size(); i++) {
      MachineLogic.Message it = messages.get(i);
      Payload command = it.command();
      long parked = ParkedMessages.bytesOf(from, it.id(), command);
      // A result contains its request.
      int most = host.maxBytes() / (it.wantsResult() ? 2 : 1);
      if (parked > most) {
        String what = "its message %s to machine '%s' of type '%s'";
        MachineFailure.requireFits(
            parked, most, what.formatted(command.type(), it.id(), it.type()));
      }
      int texts = from.length() + it.id().length() + it.type().length() + command.type().length();
      bytes += MachineRecords.RECORD_BYTES + 3L * texts + command.bytes().remaining();
    }
    return bytes;
  }

  public void append(String from, List<MachineLogic.Message> messages) {
    for (int i = 0; i < messages.size(); i++) {
      MachineLogic.Message it = messages.get(i);
      int epoch = host.image().partition(host.partition()).leaderEpoch();
      log.append(
          keys.computeIfAbsent(it.type(), PendingMessages::keyOf),
          new MessageEnvelope(epoch, log.nextOffset(), from, it.id(), roleOf(it), it.command())
              .value(),
          PendingMessages.HEADERS,
          null);
      uncommitted++;
    }
  }

  private static MessageEnvelope.Role roleOf(MachineLogic.Message it) {
    if (it.wantsResult()) {
      return MessageEnvelope.Role.REQUEST;
    }
    return ResultCommand.isOne(it.command())
        ? MessageEnvelope.Role.RESULT
        : MessageEnvelope.Role.COMMAND;
  }

  /** Its own acknowledgements say nothing new. */
  public void committed(Record record) {
    if (PendingMessages.isMessage(record)) {
      Target target = pending.targetOf(record.key());
      Route route = routes.computeIfAbsent(target, Route::new);
      route.lanes.get(pending.add(target, record)).offer(record);
      uncommitted--;
      hasNews = true;
    } else if (discards.remove(record.offset())) {
      pending.apply(record);
      renewRoute(pending.targetOf(record.key()));
    }
  }

  /** Acknowledges all messages to a type that does not exist (E7). The reply has their number. */
  public ByteBuffer discard(String type) {
    if (host.image().topicsByName().containsKey(TopicName.MACHINES + type)) {
      throw new MachineFailure(
          ErrorCode.INVALID_REQUEST,
          "type '%s' exists, so its messages can still run; start it, or remove it first"
              .formatted(type));
    }
    long count = 0;
    for (Target target : pending.targets()) {
      if (target.type.equals(type)) {
        count = target.queues.stream().mapToLong(Queue::size).sum();
        discards.add(PendingMessages.appendFirsts(target, List.of(host.applied()), log));
        host.warn("discards %s messages to type '%s' on request".formatted(count, type));
      }
    }
    return MachineReply.of(new Payload(String.valueOf(count), LengthPrefixedList.NONE));
  }

  private void renewRoute(Target target) {
    routes.get(target).lanes.forEach(MessageChannel::close);
    routes.put(target, new Route(target));
  }

  public void afterApply() {
    if (hasNews) {
      hasNews = false;
      advance();
    }
  }

  private void advance() {
    routes.values().forEach(it -> it.lanes.forEach(MessageChannel::advance));
  }

  /** Acknowledgements wait for the tick, because a missing one only causes a duplicate. */
  public void timePassed() {
    for (Target target : pending.targets()) {
      Route route = routes.get(target);
      if (route.isAheadOfLog && !log.isBusy()) {
        route.isAheadOfLog = false;
        pending.appendAcknowledgement(target, host.applied(), log);
      }
      if (route.isOutdated()) {
        renewRoute(target);
      }
    }
    advance();
  }

  public boolean isDueSoon() {
    return !routes.isEmpty() && routes.values().stream().anyMatch(Route::isDueSoon);
  }

  /** Including the uncommitted ones. */
  public long size() {
    return pending.size() + uncommitted;
  }

  public void requireRoom(int more) {
    pending.requireRoom((long) uncommitted + more);
  }

  public MessagesStatus status(long parked) {
    Map<String, String> waiting = new TreeMap<>();
    routes.forEach(
        (target, route) ->
            route.lanes.forEach(lane -> waiting.computeIfAbsent(target.type, it -> lane.stall())));
    long ageMs = pending.size() == 0 ? 0 : pending.oldestAgeMs(log.timestamp());
    return new MessagesStatus(pending.size(), parked, ageMs, Collections.unmodifiableMap(waiting));
  }

  public void close() {
    routes.values().forEach(it -> it.lanes.forEach(MessageChannel::close));
  }
}
