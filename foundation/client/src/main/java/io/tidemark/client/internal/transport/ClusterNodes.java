package io.tidemark.client.internal.transport;

import static java.util.concurrent.TimeUnit.SECONDS;

import akka.actor.typed.ActorRef;
import akka.actor.typed.ActorSystem;
import io.tidemark.client.internal.NodeOwnedClient;
import io.tidemark.common.ErrorCode;
import io.tidemark.internal.dispatch.FailureCauses;
import io.tidemark.internal.protocol.controller.ControllerRequest.ConfirmMetadataOffset;
import io.tidemark.internal.wire.BrokerMessage;
import io.tidemark.internal.wire.BrokerMessage.DescribeTopic;
import io.tidemark.internal.wire.BrokerMessage.TopicDescribed;
import io.tidemark.internal.wire.BrokerMessage.TopicsListed;
import io.tidemark.internal.wire.ReplicaMessage;
import io.tidemark.internal.wire.ReplicaMessage.ControllerAnswered;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The entry point through which a client's producers, consumers and admin operations reach brokers.
 * Requests that any broker can serve, such as topic lookups, rotate through the bootstrap addresses
 * and avoid a broker for ten seconds after it has failed to respond. Other requests go to the
 * address that the caller gives.
 *
 * <p>A response with older metadata than the client has already seen counts as no response, so
 * callers never receive it ({@link OrderedMetadata}).
 */
public final class ClusterNodes {

  /** How long other brokers are preferred to one that did not respond. */
  private static final long AVOID_UNRESPONSIVE_NANOS = SECONDS.toNanos(10);

  /**
   * How long to wait for a response before trying another broker. A later response still counts.
   */
  private static final long SLOW_RESPONSE_NANOS = SECONDS.toNanos(2);

  private static final Duration METADATA_TIMEOUT = Duration.ofSeconds(30);

  /** Idle readers check for a new leader as often as readers that wait for a response. */
  private static final Executor AFTER_WATCH_INTERVAL =
      CompletableFuture.delayedExecutor(200, TimeUnit.MILLISECONDS, Runnable::run);

  /**
   * The retries of a lookup with an outdated response that precede the regular ones, after 1, 2 and
   * 4 ms. A new topic's first record waits for this lookup.
   */
  private static final int QUICK_RETRIES = 3;

  /** A healthy broker learns of a change within milliseconds, so a lookup soon tries again. */
  private static final Executor AFTER_OUTDATED_RESPONSE =
      CompletableFuture.delayedExecutor(10, TimeUnit.MILLISECONDS, Runnable::run);

  private static final int MAX_OUTDATED_RETRIES = 3;

  private static final String NOT_READY_MESSAGE =
      "the broker at %s has found no controller since it started; check that most controller quorum voters run";

  private final BrokerTransport transport;
  private final BooleanSupplier isSystemTerminated;
  private final Supplier<Optional<String>> localWaitReason;

  private final List<String> bootstrap;
  private final AtomicInteger rotationIndex = new AtomicInteger();

  /**
   * From when each broker counts as unresponsive, by address. The time lies in the future while a
   * response is pending but not yet overdue.
   */
  private final Map<String, Long> unresponsiveSince = new ConcurrentHashMap<>();

  private final OrderedMetadata metadata = new OrderedMetadata(this::confirmMetadataOffset);
  private final SharedTopicLookups sharedLookups = new SharedTopicLookups();
  private final TopicLookupThrottle lookupThrottle;
  private final ParkedFetchWatcher parkedFetches =
      new ParkedFetchWatcher(new WatcherNetwork(), AFTER_WATCH_INTERVAL);
  private volatile boolean isClosed;
  private volatile long restoringUntil = System.nanoTime();

  /**
   * Creates an instance that uses Akka remoting, for an actor system that is trusted like a node,
   * such as a member of the Akka cluster. Others use {@code TidemarkClient.connect}.
   *
   * @param bootstrap {@code host:port} of the actor systems of some brokers; at least one
   */
  public ClusterNodes(ActorSystem<?> system, List<String> bootstrap) {
    this(
        new ActorTransport(system),
        bootstrap,
        system.whenTerminated()::isCompleted,
        NodeOwnedClient.get(system)::waitReason);
  }

  public ClusterNodes(BrokerTransport transport, List<String> bootstrap) {
    this(transport, bootstrap, () -> false, Optional::empty);
  }

  private ClusterNodes(
      BrokerTransport transport,
      List<String> bootstrap,
      BooleanSupplier isSystemTerminated,
      Supplier<Optional<String>> localWaitReason) {
    if (bootstrap.isEmpty()) {
      throw new IllegalArgumentException("no broker address given; set at least one");
    }
    this.transport = transport;
    this.isSystemTerminated = isSystemTerminated;
    this.localWaitReason = localWaitReason;
    this.bootstrap = List.copyOf(bootstrap);
    this.lookupThrottle =
        new TopicLookupThrottle(
            topic ->
                lookUp(
                    topic,
                    this.bootstrap.size(),
                    QUICK_RETRIES + MAX_OUTDATED_RETRIES,
                    new CompletableFuture<>()),
            nanos -> CompletableFuture.delayedExecutor(nanos, TimeUnit.NANOSECONDS, Runnable::run));
  }

  /**
   * Creates an instance that uses the brokers' client ports, for a client outside of the cluster.
   *
   * @param bootstrap {@code host:port} of the client ports of some brokers; at least one
   */
  public static ClusterNodes ofClientPorts(ActorSystem<?> system, List<String> bootstrap) {
    for (String address : bootstrap) {
      if (!address.matches("[^@/]+:[0-9]{1,5}")) {
        throw new IllegalArgumentException(
            "invalid broker address '" + address + "'; allowed: host:port");
      }
    }
    return new ClusterNodes(
        new ClientPortTransport(system, bootstrap),
        bootstrap,
        system.whenTerminated()::isCompleted,
        Optional::empty);
  }

  /**
   * Adds to the reason for a timeout what the client's own node waits for, if that node is not
   * ready. The node logs this too, but a new application often has no logging backend yet. It also
   * says if the brokers respond, but with outdated metadata, and names blocked data ports.
   */
  public String explain(ErrorCode error, String reason) {
    if (!error.isRetriable()) {
      return reason;
    }
    if (metadata.isWaitingForBrokers()) {
      return reason
          + " (the last broker that answered has older metadata than this client has already seen; check that the brokers can reach the controller quorum)";
    }
    List<String> blockedPorts = transport.blockedDataPorts();
    String withPorts =
        blockedPorts.isEmpty()
            ? reason
            : "%s (the data ports %s cannot be reached, although their nodes run; open tidemark.ports.data to this host, and check tidemark.security)"
                .formatted(reason, blockedPorts);
    return localWaitReason
        .get()
        .map(wait -> "%s (this node is not ready, and waits for %s)".formatted(withPorts, wait))
        .orElse(withPorts);
  }

  /** Sends a message to the next bootstrap broker in the rotation. */
  public void sendToAny(BrokerMessage message) {
    tell(nextAddress(), message);
  }

  /**
   * Sends a message to the broker at an address, which need not be a bootstrap address.
   *
   * @param address {@code host:port}
   */
  public void tell(String address, BrokerMessage message) {
    transport.tell(address, message);
  }

  /**
   * Sends a request to a broker's replica of its partition.
   *
   * @param address null when it is unknown. The request is then rejected, so that its sender asks
   *     for newer metadata
   */
  public void tellReplica(@Nullable String address, ReplicaMessage.Ask ask) {
    if (address == null) {
      reject(ask, ErrorCode.NOT_LEADER_OR_FOLLOWER, "the broker's address is unknown");
    } else if (metadata.isDeleted(ask.request().partition().topicId())) {
      reject(ask, ErrorCode.NOT_LEADER_OR_FOLLOWER, "this client has deleted the topic");
    } else {
      transport.tellReplica(address, ask);
    }
  }

  private static void reject(ReplicaMessage.Ask ask, ErrorCode error, String reason) {
    var rejection = ask.request().errorResponse(error, reason);
    ask.replyTo().tell(new ReplicaMessage.Reply(ask.requestId(), rejection));
  }

  /**
   * Requests a topic's metadata from one bootstrap broker after another, and sends the first usable
   * response to {@code replyTo}. Nothing is sent if all brokers fail.
   */
  public void describe(String topic, ActorRef<TopicDescribed> replyTo) {
    lookupThrottle
        .request(topic, System.nanoTime())
        .thenAccept(it -> metadata.deliver(it, replyTo));
  }

  /**
   * Requests a topic's metadata like {@link #describe}, but reuses a lookup that began within the
   * last 20 ms.
   */
  public void describeShared(String topic, ActorRef<TopicDescribed> replyTo) {
    sharedLookups
        .getOrStart(
            topic, System.nanoTime(), () -> lookupThrottle.request(topic, System.nanoTime()))
        .thenAccept(it -> metadata.deliver(it, replyTo));
  }

  /**
   * Requests a topic's metadata from the next broker, and tries a further broker if the response is
   * late or outdated, or the request fails. The first usable response completes {@code result}.
   */
  private CompletionStage<TopicDescribed> lookUp(
      String topic,
      int remainingAttempts,
      int outdatedRetries,
      CompletableFuture<TopicDescribed> result) {
    if (remainingAttempts > 0 && !result.isDone()) {
      var response =
          askAny(TopicDescribed.class, it -> new DescribeTopic(topic, it), METADATA_TIMEOUT);
      response.thenAccept(result::complete);
      response
          .toCompletableFuture()
          .copy()
          .orTimeout(SLOW_RESPONSE_NANOS, TimeUnit.NANOSECONDS)
          .exceptionally(
              failure -> {
                if (outdatedRetries > 0
                    && FailureCauses.unwrap(failure) instanceof NoResponseException it
                    && it.isOutdated()) {
                  afterOutdatedResponse(outdatedRetries)
                      .execute(() -> lookUp(topic, remainingAttempts, outdatedRetries - 1, result));
                } else {
                  lookUp(topic, remainingAttempts - 1, outdatedRetries, result);
                }
                return null;
              });
    }
    return result;
  }

  private static Executor afterOutdatedResponse(int remainingRetries) {
    int earlierRetries = QUICK_RETRIES + MAX_OUTDATED_RETRIES - remainingRetries;
    if (earlierRetries >= QUICK_RETRIES) {
      return AFTER_OUTDATED_RESPONSE;
    }
    return CompletableFuture.delayedExecutor(
        1L << earlierRetries, TimeUnit.MILLISECONDS, Runnable::run);
  }

  private CompletionStage<ControllerAnswered> confirmMetadataOffset() {
    return askAny(
        ControllerAnswered.class,
        replyTo -> new BrokerMessage.AskController(0, new ConfirmMetadataOffset(), replyTo),
        METADATA_TIMEOUT);
  }

  /**
   * Sends a request to the next bootstrap broker in the rotation, and returns the response like
   * {@link #ask}.
   */
  public <T> CompletionStage<T> askAny(
      Class<T> responseType, Function<ActorRef<T>, BrokerMessage> createRequest, Duration timeout) {
    return ask(nextAddress(), responseType, createRequest, timeout);
  }

  /**
   * Sends a request to one broker, without retries, and returns the response. The stage fails with
   * {@link NoResponseException} if the request times out, the broker is not ready or has outdated
   * metadata, or the cluster is being restored.
   */
  public <T> CompletionStage<T> ask(
      String address,
      Class<T> responseType,
      Function<ActorRef<T>, BrokerMessage> createRequest,
      Duration timeout) {
    if (isClosed) {
      return CompletableFuture.failedFuture(
          new IllegalStateException(
              "This TidemarkClient was stopped. Connect a new client to send further requests."));
    }
    unresponsiveSince.putIfAbsent(
        address, System.nanoTime() + Math.min(SLOW_RESPONSE_NANOS, timeout.toNanos()));
    return askUnlessTerminated(address, createRequest, timeout)
        .handle(
            (response, failure) -> {
              if (FailureCauses.unwrap(failure) instanceof TimeoutException) {
                return CompletableFuture.<T>failedFuture(
                    new NoResponseException(
                        ErrorCode.REQUEST_TIMED_OUT,
                        "the broker at %s did not answer within %s; check that it runs and can be reached"
                            .formatted(address, timeout)));
              }
              if (failure == null) {
                unresponsiveSince.remove(address);
              } else {
                unresponsiveSince.put(address, System.nanoTime());
              }
              if (errorOf(response) == ErrorCode.RESTORING) {
                restoringUntil = System.nanoTime() + AVOID_UNRESPONSIVE_NANOS;
                return CompletableFuture.<T>failedFuture(
                    new NoResponseException(ErrorCode.RESTORING, "the cluster is being restored"));
              }
              if (isNotReady(response)) {
                return CompletableFuture.<T>failedFuture(
                    new NoResponseException(
                        ErrorCode.BROKER_NOT_AVAILABLE, NOT_READY_MESSAGE.formatted(address)));
              }
              if (!metadata.accept(response)) {
                return CompletableFuture.<T>failedFuture(NoResponseException.outdated(address));
              }
              return failure == null
                  ? CompletableFuture.completedFuture(responseType.cast(response))
                  : CompletableFuture.<T>failedFuture(failure);
            })
        .thenCompose(Function.identity());
  }

  private <T> CompletionStage<Object> askUnlessTerminated(
      String address, Function<ActorRef<T>, BrokerMessage> createRequest, Duration timeout) {
    try {
      if (!isSystemTerminated.getAsBoolean()) {
        return transport.ask(address, createRequest, timeout);
      }
    } catch (IllegalStateException e) {
      // The scheduler stops shortly before the termination is reported. Only the message
      // distinguishes its exception from others.
      if (!String.valueOf(e.getMessage()).contains("timer shutdown")) {
        throw e;
      }
    }
    return CompletableFuture.failedFuture(
        new NoResponseException(
            ErrorCode.CLIENT_CLOSED,
            "the client's actor system has terminated; use a client of a running actor system"));
  }

  /**
   * Returns whether a broker has recently reported that the cluster is being restored from a
   * backup.
   */
  public boolean isRestoring() {
    return restoringUntil - System.nanoTime() > 0;
  }

  private static ErrorCode errorOf(@Nullable Object response) {
    if (response instanceof ControllerAnswered controller) {
      return controller.response().error();
    }
    if (response instanceof TopicsListed listed) {
      return listed.error();
    }
    return response instanceof TopicDescribed it ? it.error() : ErrorCode.NONE;
  }

  /** Returns whether a response says that the broker has no metadata to serve yet. */
  private static boolean isNotReady(@Nullable Object response) {
    return (response instanceof TopicDescribed topic && topic.error().isRetriable())
        || (response instanceof TopicsListed topics && topics.error() != ErrorCode.NONE);
  }

  /**
   * Closes the connections, and fails each later {@link #ask} with an error that is not retried.
   */
  public void close() {
    isClosed = true;
    transport.close();
  }

  public List<String> bootstrap() {
    return bootstrap;
  }

  public OrderedMetadata metadata() {
    return metadata;
  }

  public ParkedFetchWatcher parkedFetches() {
    return parkedFetches;
  }

  private final class WatcherNetwork implements ParkedFetchWatcher.Network {
    @Override
    public CompletionStage<TopicDescribed> describeBrokers() {
      return askAny(TopicDescribed.class, it -> new DescribeTopic(null, it), METADATA_TIMEOUT);
    }

    @Override
    public CompletionStage<TopicDescribed> describeTopic(String topic) {
      return lookupThrottle.request(topic, System.nanoTime());
    }

    @Override
    public long messageLossCount(String address) {
      return transport.messageLossCount(address);
    }

    @Override
    public void deliver(TopicDescribed topic, ActorRef<TopicDescribed> reader) {
      metadata.deliver(topic, reader);
    }
  }

  /**
   * Returns the next bootstrap address in the rotation. It skips brokers that have recently failed
   * to respond, unless all of them have.
   */
  private String nextAddress() {
    long now = System.nanoTime();
    unresponsiveSince.values().removeIf(since -> now - since >= AVOID_UNRESPONSIVE_NANOS);
    for (int i = 0; i < bootstrap.size(); i++) {
      String address = nextInRotation();
      if (unresponsiveSince.getOrDefault(address, now + 1) - now > 0) {
        return address;
      }
    }
    return nextInRotation();
  }

  private String nextInRotation() {
    return bootstrap.get(Math.floorMod(rotationIndex.getAndIncrement(), bootstrap.size()));
  }
}
