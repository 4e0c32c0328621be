package io.tidemark.client;

import static java.util.Objects.requireNonNull;

import akka.Done;
import akka.actor.CoordinatedShutdown;
import akka.actor.DeadLetterSuppression;
import akka.actor.typed.ActorRef;
import akka.actor.typed.Behavior;
import akka.actor.typed.PostStop;
import akka.actor.typed.javadsl.AbstractBehavior;
import akka.actor.typed.javadsl.ActorContext;
import akka.actor.typed.javadsl.Behaviors;
import akka.actor.typed.javadsl.Receive;
import akka.actor.typed.javadsl.TimerScheduler;
import akka.stream.AbruptStageTerminationException;
import io.tidemark.client.ConsumerSetup.CommitMode;
import io.tidemark.client.internal.ClientShutdown;
import io.tidemark.client.internal.TopicDiscovery;
import io.tidemark.client.internal.consumer.ActiveCommitterCount;
import io.tidemark.client.internal.core.consumer.GroupMemberCore;
import io.tidemark.client.internal.core.consumer.GroupMemberEffect;
import io.tidemark.client.internal.core.consumer.GroupMemberSettings;
import io.tidemark.common.ErrorCode;
import io.tidemark.internal.dispatch.FailureCauses;
import io.tidemark.internal.protocol.PartitionId;
import io.tidemark.internal.protocol.TopicName;
import io.tidemark.internal.protocol.group.CommittedOffset;
import io.tidemark.internal.protocol.group.GroupRequestRules;
import io.tidemark.internal.protocol.group.GroupResponse.AssignedPartition;
import io.tidemark.internal.protocol.metadata.PartitionState;
import io.tidemark.internal.text.EscapingLogger;
import io.tidemark.internal.wire.BrokerMessage.AskGroup;
import io.tidemark.internal.wire.BrokerMessage.GroupAnswered;
import io.tidemark.internal.wire.BrokerMessage.TopicDescribed;
import io.tidemark.serialization.SerializationException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * The actor behind one consumer stream. It performs the messaging and timers for {@link
 * GroupMemberCore}, which decides on group membership and offset commits.
 *
 * <p>For each assigned partition, it hands the stream a {@link PartitionFeed}, which fetches that
 * partition's records, and stops the feed when the partition is revoked. Records do not pass
 * through this actor, so a slow stream does not delay heartbeats.
 */
final class ConsumerActor extends AbstractBehavior<ConsumerActor.Command> {

  sealed interface Command {}

  record Commit(List<CommittedOffset> offsets, CompletableFuture<Done> result) implements Command {}

  /**
   * Replaces the group's committed offset, even with a lower one, unless the partition's feed has
   * been stopped meanwhile.
   */
  private record Rewind(
      BooleanSupplier isStopped, CommittedOffset offset, CompletableFuture<Done> result)
      implements Command {}

  /**
   * Reports the outcome of a transaction that contained offsets of this consumer.
   *
   * @param failure null when the transaction has committed the offsets
   */
  record TransactionEnded(List<CommittedOffset> offsets, @Nullable Throwable failure)
      implements Command {}

  /** Stops emitting records. The offsets of emitted records can still be committed. */
  record Stop(CompletableFuture<Done> done) implements Command {}

  /** Stops emitting records, returns all partitions to the group, and then stops the actor. */
  record Shutdown() implements Command {}

  /**
   * Like {@link Shutdown}, but shortens the wait for commits to fit into the coordinated shutdown.
   */
  record ClientStopping() implements Command {}

  /**
   * The stream has ended.
   *
   * @param failure null when the stream has completed normally
   */
  record StreamEnded(@Nullable Throwable failure) implements Command {}

  /**
   * Reports that a revoked or lost partition has stopped, and that the application's listener has
   * returned or timed out.
   */
  private record FeedEnded(PartitionId partition, PartitionFeed feed) implements Command {}

  private record MetadataReceived(TopicDescribed topic) implements Command {}

  private record ResponseReceived(GroupAnswered reply) implements Command {}

  private record Tick() implements Command {}

  private record KeepOffsets() implements Command {}

  private record LookUpPattern(TopicPatternLookup lookup) implements Command {}

  private record PatternLookedUp(TopicPatternLookup lookup, TopicPatternLookup.Result result)
      implements Command, DeadLetterSuppression {}

  private record PatternLookupFailed(Throwable failure) implements Command, DeadLetterSuppression {}

  /**
   * The application's listener has finished with an event.
   *
   * @param next the action that was waiting for the listener
   * @param failure what the listener threw, or null if it returned normally
   */
  private record ListenerCompleted(Runnable next, @Nullable Throwable failure)
      implements Command, DeadLetterSuppression {}

  /** Turns the requests of committable offsets and transactions into messages to this actor. */
  record Mailbox(ActorRef<Command> actor, ActiveCommitterCount committers)
      implements ConsumerHandle.Receiver {
    @Override
    public void commit(List<CommittedOffset> offsets, CompletableFuture<Done> result) {
      actor.tell(new Commit(offsets, result));
    }

    @Override
    public void rewind(
        BooleanSupplier isStopped, CommittedOffset offset, CompletableFuture<Done> result) {
      actor.tell(new Rewind(isStopped, offset, result));
    }

    @Override
    public void reportTransactionResult(
        List<CommittedOffset> offsets, @Nullable Throwable failure) {
      actor.tell(new TransactionEnded(offsets, failure));
    }
  }

  private static final Duration TICK_INTERVAL = Duration.ofMillis(50);

  /**
   * How long to wait for a final commit after the stream has ended. The source may learn of the end
   * before the committer has sent its open batch.
   */
  private static final Duration LAST_COMMIT_DELAY = Duration.ofMillis(200);

  /** How often the positions after skipped records are committed while a partition is read. */
  private static final Duration SKIP_COMMIT_INTERVAL = Duration.ofSeconds(1);

  /** A third of the shortest {@code offsets-retention}. */
  private static final Duration KEEP_OFFSETS_INTERVAL = Duration.ofSeconds(20);

  private final ConsumerSetup setup;
  private final TimerScheduler<Command> timers;
  private final GroupMemberCore member;
  private final Executor listenerExecutor;
  private final TopicDiscovery topicDiscovery;
  private final InitialGroupOffsets initialOffsets;
  private final String groupId;

  /** Whether the consumer needs a group coordinator. */
  private final boolean isGroupUsed;

  private final ActorRef<TopicDescribed> metadataAdapter;
  private final ActorRef<GroupAnswered> responseAdapter;

  private final ConsumerFeeds feeds;

  /**
   * The futures of the unfinished commits, by the token with which the core reports their results.
   */
  private final Map<Long, CompletableFuture<Done>> pendingCommits = new HashMap<>();

  private final long originNanos = System.nanoTime();
  private Map<Integer, String> brokerAddresses = Map.of();
  private long nextToken;
  private long nextSkipCommitAt;

  /** Whether a stop or a shutdown was requested, or the consumer has begun to leave its group. */
  private boolean stopping;

  private boolean awaitsCommits;
  private boolean hasLeftGroup;

  /** When the stream of a committing application failed; −1 while it has not. */
  private long streamFailedAt = -1;

  private boolean leavesAfterLastCommit;

  private final ActiveCommitterCount committers = new ActiveCommitterCount();

  /** Whether the stream ended without a stop or a shutdown. */
  private boolean cancelled;

  /** The last time at which a further commit could still be expected. */
  private long committerSeenAt;

  private ConsumerActor(
      ActorContext<Command> context, TimerScheduler<Command> timers, ConsumerSetup setup) {
    super(context);
    context.setLoggerName(ConsumerActor.class);
    this.setup = setup;
    this.timers = timers;
    ConsumerSettings<?, ?> settings = setup.settings();
    this.groupId = settings.validated().groupId();
    this.listenerExecutor = settings.client().pool().newOrderedLane();
    this.awaitsCommits = setup.commitMode() != CommitMode.NONE;
    this.metadataAdapter = context.messageAdapter(TopicDescribed.class, MetadataReceived::new);
    this.responseAdapter = context.messageAdapter(GroupAnswered.class, ResponseReceived::new);
    List<String> topics =
        setup.subscription() instanceof Subscription.Topics subscribed
            ? List.copyOf(subscribed.topics())
            : List.of();
    this.topicDiscovery = new TopicDiscovery(topics);
    if (setup.subscription() instanceof Subscription.TopicPattern(String pattern)) {
      this.initialOffsets = InitialGroupOffsets.ofPattern(settings, awaitsCommits);
      context
          .getSelf()
          .tell(new LookUpPattern(new TopicPatternLookup(settings, pattern, initialOffsets)));
    } else {
      this.initialOffsets = new InitialGroupOffsets(settings, topics);
    }
    boolean isMember = !(setup.subscription() instanceof Subscription.Assignment);
    GroupMemberSettings memberSettings =
        new GroupMemberSettings(
            groupId,
            isMember ? settings.client().newInstanceId().toString() : "",
            topics,
            settings.validated().heartbeatIntervalMs(),
            settings.validated().sessionTimeoutMs(),
            settings.validated().drainTimeoutMs(),
            settings.validated().commitTimeoutMs());
    this.member =
        setup.commitMode() == CommitMode.BY_TRANSACTIONS
            ? GroupMemberCore.transactional(memberSettings)
            : new GroupMemberCore(memberSettings);
    this.feeds = new ConsumerFeeds(setup, initialOffsets, this::createHandle);
    this.isGroupUsed = ConsumerSetup.usesGroup(setup.subscription(), setup.commitMode());
    if (isGroupUsed) {
      timers.startTimerWithFixedDelay(new Tick(), Duration.ZERO, TICK_INTERVAL);
    }
    if (isGroupUsed && !isMember) {
      timers.startTimerWithFixedDelay(new KeepOffsets(), Duration.ZERO, KEEP_OFFSETS_INTERVAL);
    }
  }

  static Behavior<Command> create(ConsumerSetup setup) {
    return Behaviors.setup(
        context -> Behaviors.withTimers(timers -> new ConsumerActor(context, timers, setup)));
  }

  @Override
  public Receive<Command> createReceive() {
    return newReceiveBuilder()
        .onMessage(Commit.class, this::onCommit)
        .onMessage(Rewind.class, this::onRewind)
        .onMessage(ResponseReceived.class, this::onResponseReceived)
        .onMessage(TransactionEnded.class, this::onTransactionEnded)
        .onMessage(Tick.class, this::onTick)
        .onMessage(KeepOffsets.class, this::onKeepOffsets)
        .onMessage(LookUpPattern.class, this::onLookUpPattern)
        .onMessage(PatternLookedUp.class, this::onPatternLookedUp)
        .onMessage(PatternLookupFailed.class, this::onPatternLookupFailed)
        .onMessage(MetadataReceived.class, this::onMetadataReceived)
        .onMessage(FeedEnded.class, this::onFeedEnded)
        .onMessage(ListenerCompleted.class, this::onListenerCompleted)
        .onMessage(Stop.class, this::onStop)
        .onMessage(Shutdown.class, this::onShutdown)
        .onMessage(ClientStopping.class, this::onClientStopping)
        .onMessage(StreamEnded.class, this::onStreamEnded)
        .onSignal(PostStop.class, this::onPostStop)
        .build();
  }

  private Behavior<Command> onCommit(Commit commit) {
    feeds.markProcessed(commit.offsets());
    long token = nextToken++;
    pendingCommits.put(token, commit.result());
    return execute(member.commit(token, commit.offsets(), now()));
  }

  /**
   * Commits the positions after the records that these feeds have skipped, as far as all earlier
   * records are processed. Returns the positions.
   */
  private List<CommittedOffset> commitSkippedRecords(Collection<PartitionFeed> candidates) {
    CompletableFuture<Done> result = new CompletableFuture<>();
    List<CommittedOffset> positions = new ArrayList<>();
    for (PartitionFeed feed : candidates) {
      CommittedOffset position = feed.pollSkippedPosition(result);
      if (position != null) {
        positions.add(position);
      }
    }
    if (!positions.isEmpty()) {
      onCommit(new Commit(positions, result));
    }
    return positions;
  }

  /**
   * Tells the coordinator that the group is in use, which it cannot see from a consumer that is no
   * member. The commit is empty, so that it overwrites no offset. A failure needs no handling,
   * because the next attempt follows soon.
   */
  private Behavior<Command> onKeepOffsets(KeepOffsets command) {
    setup.settings().client().groupCoordinators().commit(groupId, List.of());
    return this;
  }

  private Behavior<Command> onLookUpPattern(LookUpPattern command) {
    getContext()
        .pipeToSelf(
            command.lookup().run(),
            (result, failure) ->
                failure == null
                    ? new PatternLookedUp(command.lookup(), result)
                    : new PatternLookupFailed(FailureCauses.unwrap(failure)));
    return this;
  }

  private Behavior<Command> onPatternLookedUp(PatternLookedUp found) {
    if (stopping) {
      return this;
    }
    timers.startSingleTimer(
        LookUpPattern.class, new LookUpPattern(found.lookup()), found.result().pause());
    feeds.retainOnly(member.ownedPartitions());
    return execute(member.subscribe(found.result().topics(), now()));
  }

  private Behavior<Command> onPatternLookupFailed(PatternLookupFailed failed) {
    feeds.failStream(failed.failure());
    return this;
  }

  private Behavior<Command> onRewind(Rewind rewind) {
    if (rewind.isStopped().getAsBoolean()) {
      rewind.result().complete(Done.getInstance());
      return this;
    }
    member.forgetCommitted(rewind.offset().partition());
    return onCommit(new Commit(List.of(rewind.offset()), rewind.result()));
  }

  private Behavior<Command> onTransactionEnded(TransactionEnded ended) {
    if (ended.failure() != null) {
      feeds.failStream(ended.failure());
      return this;
    }
    return execute(member.handleTransactionCommitted(ended.offsets(), now()));
  }

  private Behavior<Command> onResponseReceived(ResponseReceived received) {
    GroupAnswered reply = received.reply();
    return execute(member.handleResponse(reply.requestId(), reply.response(), now()));
  }

  private Behavior<Command> onTick(Tick tick) {
    topicDiscovery.pollTopicsToLookUp(now()).forEach(this::requestMetadata);
    topicDiscovery
        .pollWarnings(now())
        .forEach(
            problem ->
                EscapingLogger.of(getContext().getLog())
                    .warn("consumer group '{}' is waiting: {}; it keeps trying", groupId, problem));
    topicDiscovery
        .pollTimedOutTopic(now())
        .ifPresent(
            topic ->
                feeds.failStream(
                    new TopicException(
                        ErrorCode.UNKNOWN_TOPIC_OR_PARTITION,
                        topic,
                        TopicDiscovery.NO_SUCH_TOPIC)));
    if (now() >= nextSkipCommitAt) {
      nextSkipCommitAt = now() + SKIP_COMMIT_INTERVAL.toNanos();
      commitSkippedRecords(feeds.all());
    } else {
      // The handover of a stopped partition waits for this commit.
      commitSkippedRecords(feeds.all().stream().filter(PartitionFeed::isStopped).toList());
    }
    stopDrainingIfCancelled();
    Behavior<Command> next = execute(member.handleTimePassed(now()));
    return leavesAfterLastCommit ? leaveGroup() : next;
  }

  /**
   * Stops waiting for commits once the stream is cancelled and its committing stages have stopped.
   * The records that it dropped will never be committed, so waiting would only delay the rebalance.
   */
  private void stopDrainingIfCancelled() {
    if (!cancelled || !committers.haveAllStopped() || !pendingCommits.isEmpty()) {
      committerSeenAt = now();
    } else if (now() - committerSeenAt >= LAST_COMMIT_DELAY.toNanos()) {
      member.setDrainDeadline(now());
    }
  }

  private void requestMetadata(String topic) {
    setup.settings().client().nodes().describe(topic, metadataAdapter);
  }

  private Behavior<Command> onMetadataReceived(MetadataReceived described) {
    TopicDescribed topic = described.topic();
    if (topic.error() != ErrorCode.NONE) {
      feeds.failStream(
          TopicName.GROUPS.equals(topic.topic())
              ? new GroupException(topic.error(), groupId, topic.explainError())
              : new TopicException(topic.error(), topic.topic(), topic.explainError()));
      return this;
    }
    String topicName = requireNonNull(topic.topic(), "a consumer's metadata requests name a topic");
    topicDiscovery.handleMetadata(topicName, topic.topicId() != null, now());
    if (!TopicName.GROUPS.equals(topicName)) {
      initialOffsets.handleTopicDescribed(topicName, topic.topicId());
      return this;
    }
    if (topic.partitions().isEmpty()) {
      return this;
    }
    brokerAddresses = topic.brokers();
    PartitionState state =
        topic.partitions().get(GroupRequestRules.partitionOf(groupId, topic.partitions().size()));
    return execute(member.handleCoordinatorFound(state.leader(), state.leaderEpoch(), now()));
  }

  private Behavior<Command> onFeedEnded(FeedEnded ended) {
    if (!feeds.isCurrent(ended.partition(), ended.feed())) {
      // The partition was assigned again meanwhile, and its new feed must not be reported as
      // stopped.
      return this;
    }
    List<CommittedOffset> skipped = commitSkippedRecords(List.of(ended.feed()));
    CommittedOffset offsetToAwait =
        awaitsCommits ? ended.feed().finalPosition() : skipped.stream().findFirst().orElse(null);
    return execute(member.handlePartitionStopped(ended.partition(), offsetToAwait, now()));
  }

  private Behavior<Command> onStop(Stop stop) {
    stopping = true;
    feeds.completeStream();
    feeds.stopAll();
    stop.done().complete(Done.getInstance());
    return this;
  }

  private Behavior<Command> onClientStopping(ClientStopping command) {
    member.setDrainDeadline(now() + Duration.ofMillis(ClientShutdown.DRAIN_TIMEOUT_MS).toNanos());
    return onShutdown(new Shutdown());
  }

  private Behavior<Command> onShutdown(Shutdown shutdown) {
    onStop(new Stop(new CompletableFuture<>()));
    return leaveGroup();
  }

  /**
   * Logs the stream's failure, if any, and leaves the group. A consumer that the application has
   * stopped stays in the group until {@link Shutdown} arrives, because offsets may still be
   * committed.
   */
  private Behavior<Command> onStreamEnded(StreamEnded ended) {
    awaitsCommits &= ended.failure() == null;
    // A materializer ends its streams abruptly when its actor or its actor system stops.
    boolean isCausedByShutdown =
        ended.failure() instanceof AbruptStageTerminationException
            || (CoordinatedShutdown.get(getContext().getSystem()).getShutdownReason().isPresent()
                // The shutdown closes producers, which fails the streams that use them.
                && (ended.failure() instanceof TransactionException
                    || ended.failure() instanceof ProducerException));
    if (ended.failure() != null && !isCausedByShutdown) {
      setup.settings().client().metrics().consumerErrors().increment();
      EscapingLogger.of(getContext().getLog())
          .error(
              "Consumer of {}{} stopped because its stream failed: {}. {}",
              describe(setup.subscription()),
              isGroupUsed ? " in group " + setup.settings().validated().groupId() : "",
              ended.failure().toString(),
              ended.failure() instanceof SerializationException
                  ? "To get past such records, set tidemark.consumer.bad-records"
                  : "It starts again only if it runs within Consumer.restartOnFailures");
    }
    if (ended.failure() != null
        && !isCausedByShutdown
        && setup.commitMode() == CommitMode.BY_APPLICATION) {
      streamFailedAt = now();
    }
    cancelled = !stopping;
    return stopping ? this : leaveGroup();
  }

  /**
   * Returns whether to stay in the group a little longer after the stream has failed, because a
   * {@link Committer} still commits its open batch then.
   */
  private boolean awaitsLastCommit() {
    long maxWaitMs =
        pendingCommits.isEmpty()
            ? LAST_COMMIT_DELAY.toMillis()
            : setup.settings().validated().drainTimeoutMs();
    return streamFailedAt >= 0 && now() - streamFailedAt < Duration.ofMillis(maxWaitMs).toNanos();
  }

  /**
   * Begins to leave the group, or stops the actor if no group is used. If the last commit of a
   * failed stream is still expected, leaving is postponed to a later tick.
   */
  private Behavior<Command> leaveGroup() {
    stopping = true;
    leavesAfterLastCommit = !hasLeftGroup && awaitsLastCommit();
    if (leavesAfterLastCommit) {
      return this;
    }
    if (!isGroupUsed) {
      return Behaviors.stopped();
    }
    feeds.registerManuallyAssigned().forEach(member::assignManually);
    return execute(member.leave(now()));
  }

  private Behavior<Command> execute(List<GroupMemberEffect> effects) {
    effects.forEach(this::execute);
    // All partitions of an assignment must have started before their topic stops being new.
    for (GroupMemberEffect effect : effects) {
      if (effect instanceof GroupMemberEffect.Start(AssignedPartition assigned)
          && (assigned.offset() >= 0 || setup.commitMode() == CommitMode.NONE)) {
        initialOffsets.markKnown(assigned.topic(), assigned.partition().topicId());
      }
    }
    return hasLeftGroup ? Behaviors.stopped() : this;
  }

  private void execute(GroupMemberEffect effect) {
    switch (effect) {
      case GroupMemberEffect.FindCoordinator _ -> requestMetadata(TopicName.GROUPS);
      case GroupMemberEffect.Send send -> {
        String address = brokerAddresses.get(send.broker());
        if (address != null) {
          setup
              .settings()
              .client()
              .nodes()
              .tell(address, new AskGroup(send.requestId(), send.request(), responseAdapter));
        }
      }
      case GroupMemberEffect.Start start -> startPartition(start.partition());
      case GroupMemberEffect.Revoke revoke ->
          stopPartition(revoke.partition(), ConsumerEvent.Revoked::new);
      case GroupMemberEffect.Lost lost -> stopPartition(lost.partition(), ConsumerEvent.Lost::new);
      case GroupMemberEffect.Committed committed ->
          removePendingCommit(committed.token()).complete(Done.getInstance());
      case GroupMemberEffect.CommitFailed failed ->
          removePendingCommit(failed.token())
              .completeExceptionally(groupFailure(failed.error(), failed.reason()));
      case GroupMemberEffect.Rejected rejected ->
          feeds.failStream(groupFailure(rejected.error(), rejected.reason()));
      case GroupMemberEffect.Left _ -> hasLeftGroup = true;
    }
  }

  private GroupException groupFailure(ErrorCode error, String reason) {
    return new GroupException(
        error, groupId, setup.settings().client().nodes().explain(error, reason));
  }

  private CompletableFuture<Done> removePendingCommit(long token) {
    return requireNonNull(
        pendingCommits.remove(token), "the core reports one result for each commit");
  }

  /**
   * Calls the application's listener on another thread, so that heartbeats and commits continue
   * meanwhile. Afterwards, this actor runs {@code next}.
   */
  private void notifyListener(ConsumerEvent event, Runnable next) {
    ActorRef<Command> self = getContext().getSelf();
    listenerExecutor.execute(
        () -> {
          try {
            setup.settings().listener().accept(event);
            self.tell(new ListenerCompleted(next, null));
          } catch (Throwable e) {
            self.tell(new ListenerCompleted(next, e));
          }
        });
  }

  private Behavior<Command> onListenerCompleted(ListenerCompleted completed) {
    if (completed.failure() != null) {
      feeds.failStream(
          new GroupException(
                  ErrorCode.HANDLER_FAILED,
                  groupId,
                  "its listener has thrown " + completed.failure())
              .initCause(completed.failure()));
    }
    completed.next().run();
    return this;
  }

  private void startPartition(AssignedPartition assigned) {
    PartitionFeed feed = feeds.add(assigned);
    // Offer the feed only after the listener has returned, so that no record precedes the event.
    notifyListener(
        new ConsumerEvent.Assigned(feed.partition()),
        () -> {
          if (!stopping) {
            feeds.offerToStream(feed);
          }
        });
  }

  private ConsumerHandle createHandle() {
    return new ConsumerHandle(
        new Mailbox(getContext().getSelf(), committers),
        setup.terminated(),
        setup.settings(),
        new ConsumerHandle.Membership(member.membership(), new AtomicBoolean()));
  }

  /**
   * Stops reading a revoked or lost partition, and notifies the application's listener. The core
   * learns of the stop when the listener returns, or at the latest after the drain timeout.
   */
  private void stopPartition(PartitionId partition, Function<TopicPartition, ConsumerEvent> event) {
    PartitionFeed feed = feeds.feedOf(partition);
    feed.stop();
    ActorRef<Command> self = getContext().getSelf();
    CompletableFuture<Done> listenerDone = new CompletableFuture<>();
    notifyListener(event.apply(feed.partition()), () -> listenerDone.complete(Done.getInstance()));
    // A listener that blocks must not keep the partition from the other members.
    listenerDone
        .completeOnTimeout(
            Done.getInstance(),
            setup.settings().validated().drainTimeoutMs(),
            TimeUnit.MILLISECONDS)
        .thenRun(() -> self.tell(new FeedEnded(partition, feed)));
  }

  /**
   * Ends the stream and fails the pending commits. If the actor has stopped unexpectedly, the
   * stream fails, so that it does not look complete.
   */
  private Behavior<Command> onPostStop(PostStop signal) {
    feeds.stopAll();
    if (stopping) {
      feeds.completeStream();
    } else {
      feeds.failStream(
          new GroupException(
              ErrorCode.UNKNOWN_SERVER_ERROR,
              groupId,
              "the consumer has failed; see its log for the reason"));
    }
    GroupException failure =
        new GroupException(
            ErrorCode.CLIENT_CLOSED,
            groupId,
            "the consumer stopped before the offset was committed");
    pendingCommits.values().forEach(result -> result.completeExceptionally(failure));
    setup.terminated().complete(Done.getInstance());
    return this;
  }

  private long now() {
    return System.nanoTime() - originNanos;
  }

  private static String describe(Subscription subscription) {
    return switch (subscription) {
      case Subscription.Topics(var topics) -> topics.toString();
      case Subscription.TopicPattern(var pattern) -> "the topics that match '" + pattern + "'";
      case Subscription.Assignment(var partitions) -> partitions.keySet().toString();
    };
  }
}
