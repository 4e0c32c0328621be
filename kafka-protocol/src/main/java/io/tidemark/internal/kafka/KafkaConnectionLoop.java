package io.tidemark.internal.kafka;

import io.tidemark.common.Acl;
import io.tidemark.internal.kafka.common.RequestExchange;
import io.tidemark.internal.kafka.common.SilentLogContext;
import io.tidemark.internal.memory.MemoryAccount;
import io.tidemark.internal.memory.MemoryBudget;
import io.tidemark.internal.memory.MemoryCategory;
import io.tidemark.internal.security.ClientMemoryLimiter;
import io.tidemark.internal.security.ClientQuotas;
import io.tidemark.internal.security.ConnectionLimits;
import io.tidemark.internal.security.RateLimitedLogger;
import io.tidemark.internal.text.EscapingLogger;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.SocketChannel;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.apache.kafka.common.memory.SimpleMemoryPool;
import org.apache.kafka.common.metrics.Metrics;
import org.apache.kafka.common.network.ChannelBuilder;
import org.apache.kafka.common.network.ChannelState;
import org.apache.kafka.common.network.KafkaChannel;
import org.apache.kafka.common.network.NetworkReceive;
import org.apache.kafka.common.network.NetworkSend;
import org.apache.kafka.common.network.Selector;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.utils.Time;
import org.slf4j.Logger;

/**
 * Reads requests from all connections, and writes the answers, on one thread. Requests of one
 * connection are worked on at the same time, and answered in their order.
 */
public final class KafkaConnectionLoop implements Runnable, AutoCloseable {
  private static final Logger LOG = EscapingLogger.of(KafkaConnectionLoop.class);

  /** Larger than a produce request with a batch for each of many partitions. */
  static final int MAX_REQUEST_BYTES = 32 << 20;

  private static final long IDLE_MS = TimeUnit.MINUTES.toMillis(10);
  private static final long POLL_MS = 1_000;

  /** While connections wait for the end of their greeting, their quota, or a starting leader. */
  private static final long SHORT_POLL_MS = 10;

  /** Connections that wait to be served. */
  static final int BACKLOG = 1_024;

  private final RequestRouter router;
  private final ConnectionLimits<KafkaConnection> limits;
  private final ClientQuotas quotas;
  private final RateLimitedLogger faults = new RateLimitedLogger(LOG);
  private final SimpleMemoryPool memory;
  private final ClientMemoryLimiter buffers;
  private final KafkaRequestMemoryLimiter work;
  private final MemoryAccount readBytes;
  private final Set<KafkaConnection> deferred = new LinkedHashSet<>();
  private final Selector selector;
  private final Map<String, KafkaConnection> connections = new HashMap<>();
  private final Queue<SocketChannel> accepted = new LinkedBlockingQueue<>(BACKLOG);
  private final Queue<KafkaConnection> answered = new ConcurrentLinkedQueue<>();

  private final Set<KafkaConnection> greeting = new HashSet<>();
  private final Set<KafkaConnection> throttled = new HashSet<>();

  private final RequestsAwaitingLeadership held = new RequestsAwaitingLeadership();
  private final RequestArrivalGracePeriod arriving = new RequestArrivalGracePeriod();
  private final TlsKeyRotation keys;

  /** Each belongs to a request in flight, and these are limited. */
  private final Queue<Runnable> tasks = new ConcurrentLinkedQueue<>();

  private volatile Thread thread;
  private long lastId;
  private volatile boolean closed;

  /**
   * @param channels makes the connections safe
   */
  KafkaConnectionLoop(
      RequestRouter router,
      ChannelBuilder channels,
      ConnectionLimits.Maximum maximum,
      ClientQuotas quotas,
      MemoryBudget budget,
      Consumer<String> keysFailed) {
    this.router = router;
    this.limits = new ConnectionLimits<>(maximum);
    this.quotas = quotas;
    this.keys = new TlsKeyRotation(channels, keysFailed);
    Metrics metrics = new Metrics();
    this.buffers = router.buffers;
    this.work = new KafkaRequestMemoryLimiter(budget);
    this.readBytes = budget.open(MemoryCategory.REQUESTS, "kafka-port");
    // Above the limit of the buffers, so that incomplete requests cannot stop all reading.
    long maxRead = Math.max(MAX_REQUEST_BYTES, readBytes.limit()) * 5 / 4;
    this.memory = new SimpleMemoryPool(maxRead, MAX_REQUEST_BYTES, false, metrics.sensor("memory"));
    this.selector =
        new Selector(
            MAX_REQUEST_BYTES,
            IDLE_MS,
            metrics,
            Time.SYSTEM,
            "tidemark",
            Map.of(),
            false,
            false,
            channels,
            memory,
            new SilentLogContext());
  }

  /** False when there are too many connections already. */
  boolean offer(SocketChannel socket) {
    if (closed || !accepted.offer(socket)) {
      return false;
    }
    selector.wakeup();
    return true;
  }

  /** An answer of the connection is there; for any thread. */
  void answered(KafkaConnection connection) {
    answered.add(connection);
    if (Thread.currentThread() != thread) {
      selector.wakeup();
    }
  }

  /** Runs the task on the loop's thread; for any thread. */
  void execute(Runnable task) {
    if (Thread.currentThread() == thread) {
      task.run();
    } else {
      tasks.add(task);
      selector.wakeup();
    }
  }

  @Override
  public void run() {
    thread = Thread.currentThread();
    while (!closed) {
      try {
        // One for each poll, so that a flood of connections leaves time for the others.
        if (!accepted.isEmpty()) {
          register(accepted.remove());
          selector.wakeup();
        }
        // Not those that arrive meanwhile, so that a request of many steps leaves time for others.
        for (int left = tasks.size(); left > 0; left--) {
          tasks.remove().run();
        }
        held.handleDue(System.nanoTime());
        for (KafkaConnection it = answered.poll(); it != null; it = answered.poll()) {
          write(it);
          buffers.buffersChanged(it);
        }
        work.freeLost(System.nanoTime());
        List.copyOf(deferred).forEach(this::resume);
        readBytes.set(memory.size() - memory.availableMemory());
        if (memory.isOutOfMemory()) {
          // Kafka's code takes the memory of a request as soon as its length has arrived.
          List.copyOf(connections.values()).forEach(buffers::buffersChanged);
        }
        List.copyOf(greeting).forEach(this::checkGreeting);
        List.copyOf(throttled).forEach(this::muteOrUnmute);
        selector.poll(pollMs());
        selector.disconnected().forEach(this::disconnected);
        selector.completedSends().forEach(sent -> written(sent.destinationId()));
        selector.completedReceives().forEach(this::received);
      } catch (IOException | RuntimeException | OutOfMemoryError | StackOverflowError e) {
        faults.warn(() -> "The port for Kafka's clients has a fault; it goes on: " + e);
      }
    }
    selector.close();
  }

  private long pollMs() {
    if (!tasks.isEmpty() || !answered.isEmpty()) {
      return 0;
    }
    return greeting.isEmpty() && throttled.isEmpty() && held.isEmpty() ? POLL_MS : SHORT_POLL_MS;
  }

  private void register(SocketChannel socket) {
    keys.check();
    String id = Long.toString(lastId++);
    try {
      socket.configureBlocking(false);
      socket.socket().setTcpNoDelay(true);
      socket.socket().setKeepAlive(true);
      selector.register(id, socket);
    } catch (IOException | RuntimeException e) {
      LOG.debug("A Kafka client was gone before it was served", e);
      return;
    }
    KafkaConnection connection =
        new KafkaConnection(
            id,
            socket.socket().getInetAddress(),
            this::answered,
            this::incompleteBytes,
            this::fail);
    connections.put(id, connection);
    greeting.add(connection);
    limits
        .add(connection, connection.client())
        .ifPresent(it -> fail(it, "too many connections; see tidemark.kafka.max-connections"));
  }

  private void checkGreeting(KafkaConnection connection) {
    KafkaChannel channel = channelOf(connection);
    if (channel != null && channel.ready()) {
      authenticated(connection);
    } else if (connection.isGreetingOverdue(System.nanoTime())) {
      fail(connection, "it did not authenticate within 3 s");
    }
  }

  private void authenticated(KafkaConnection connection) {
    if (greeting.remove(connection)) {
      connection.authenticated(Acl.USER + channelOf(connection).principal().getName(), quotas);
      muteOrUnmute(connection);
    }
  }

  /** Reads no request while too many are unanswered, or the principal is above its quota. */
  private void muteOrUnmute(KafkaConnection connection) {
    throttled.remove(connection);
    if (channelOf(connection) == null) {
      return;
    }
    if (connection.quota().waitNanos(System.nanoTime()) > 0) {
      throttled.add(connection);
    }
    if (connection.isFull() || throttled.contains(connection)) {
      selector.mute(connection.id());
    } else {
      selector.unmute(connection.id());
    }
  }

  private void disconnected(String id, ChannelState state) {
    KafkaConnection connection = connections.get(id);
    if (connection != null && state.exception() != null) {
      faults.warn(
          () ->
              "A Kafka client at %s failed to authenticate: %s"
                  .formatted(connection.client(), state.exception()));
    }
    // A producer with acks=0 closes at once. Its writes wait on, and count against the limits.
    if (!held.runAfter(id, () -> tasks.add(() -> forget(id)))) {
      forget(id);
    }
  }

  long incompleteBytes(KafkaConnection connection) {
    KafkaChannel channel = channelOf(connection);
    NetworkReceive receive = channel == null ? null : channel.currentReceive();
    long bytes = receive != null && receive.memoryAllocated() ? receive.payload().capacity() : 0;
    return arriving.hoardedBytes(connection.id(), bytes, memory.isOutOfMemory(), System.nanoTime());
  }

  void fail(KafkaConnection connection, String reason) {
    faults.warn(
        () ->
            "Closing the connection of a Kafka client at %s: %s"
                .formatted(connection.client(), reason));
    close(connection);
  }

  private void received(NetworkReceive receive) {
    arriving.arrived(receive.source());
    KafkaConnection connection = connections.get(receive.source());
    if (connection == null || channelOf(connection) == null) {
      release(receive);
      return;
    }
    authenticated(connection);
    // Only now, so that silent connections can be replaced on a port without a login, too.
    limits.authenticated(connection);
    connection.quota().received(receive.size(), System.nanoTime());
    if (isLogin(receive.payload())) {
      connection.holdLogin(receive);
      write(connection);
      muteOrUnmute(connection);
    } else {
      handle(connection, receive);
    }
  }

  private static boolean isLogin(ByteBuffer request) {
    return request.limit() >= Short.BYTES
        && request.limit() <= ConnectionLimits.GREETING_BYTES
        && request.getShort(0) == ApiKeys.SASL_HANDSHAKE.id;
  }

  /** Kafka's channel writes the answers of a login itself, so no other may be due (KIP-368). */
  private void logInAgain(KafkaConnection connection, NetworkReceive handshake) {
    try {
      if (channelOf(connection).maybeBeginServerReauthentication(handshake, System::nanoTime)) {
        release(handshake);
      } else {
        handle(connection, handshake);
      }
    } catch (IOException | RuntimeException e) {
      release(handshake);
      fail(connection, "it cannot log in again: " + e);
    }
  }

  private void handle(KafkaConnection connection, NetworkReceive receive) {
    BoundedRequestParser.Parsed parsed;
    try {
      parsed = parse(connection, receive);
    } catch (RuntimeException e) {
      release(receive);
      fail(connection, e.toString());
      return;
    }
    if (work.admits(parsed.heapBytes(), connection.isIdle())) {
      start(connection, receive, parsed);
    } else {
      connection.deferred = new KafkaConnection.Deferred(receive, parsed.heapBytes());
      deferred.add(connection);
      muteOrUnmute(connection);
      buffers.buffersChanged(connection);
    }
  }

  private BoundedRequestParser.Parsed parse(KafkaConnection connection, NetworkReceive receive) {
    var parsed =
        router.parse(receive.payload().duplicate(), channelOf(connection), connection.client());
    if (parsed.heapBytes() > work.maxBytes()) {
      throw new IllegalArgumentException(
          "the request needs more than half of tidemark.memory; divide it");
    }
    return parsed;
  }

  private void resume(KafkaConnection connection) {
    KafkaConnection.Deferred next = connection.deferred;
    if (next != null
        && channelOf(connection) != null
        && work.admits(next.heapBytes(), connection.isIdle())) {
      connection.deferred = null;
      deferred.remove(connection);
      handle(connection, next.receive());
    }
  }

  private void start(
      KafkaConnection connection, NetworkReceive receive, BoundedRequestParser.Parsed parsed) {
    if (channelOf(connection).serverAuthenticationSessionExpired(System.nanoTime())) {
      release(receive);
      fail(connection, "its token has expired, and it did not log in again");
      return;
    }
    Runnable worked = work.take(parsed.heapBytes(), System.nanoTime());
    RequestExchange exchange = connection.begin(() -> release(receive), worked);
    try {
      held.handleOrHold(connection.id(), router.route(parsed, exchange));
      muteOrUnmute(connection);
    } catch (RuntimeException e) {
      worked.run();
      fail(connection, e.toString());
    }
  }

  private static void release(NetworkReceive receive) {
    try {
      receive.close();
    } catch (IOException e) {
      throw new IllegalStateException("memory was not given back", e);
    }
  }

  /**
   * Also a client that has closed its end already: what it sent before is worked on, as it may wait
   * for no answers.
   */
  private KafkaChannel channelOf(KafkaConnection connection) {
    KafkaChannel open = selector.channel(connection.id());
    return open == null ? selector.closingChannel(connection.id()) : open;
  }

  /** Sends what is next in order, if it is there. */
  private void write(KafkaConnection connection) {
    boolean isOpen = selector.channel(connection.id()) != null;
    if (channelOf(connection) == null || (isOpen && connection.isWriting())) {
      return;
    }
    RequestExchange next = connection.takeAnswered();
    while (next != null && (next.isSilent() || !isOpen)) {
      next = connection.takeAnswered();
    }
    if (next != null && next.closes()) {
      close(connection);
      return;
    }
    if (next != null) {
      connection.writing(next.answer().size());
      connection.quota().sent(next.answer().size(), System.nanoTime());
      selector.send(new NetworkSend(connection.id(), next.answer()));
    }
    NetworkReceive login = isOpen ? connection.takeLogin() : null;
    if (login != null) {
      logInAgain(connection, login);
    }
    muteOrUnmute(connection);
  }

  private void written(String id) {
    KafkaConnection connection = connections.get(id);
    if (connection != null) {
      connection.writing(0);
      write(connection);
      buffers.buffersChanged(connection);
    }
  }

  private void close(KafkaConnection connection) {
    selector.close(connection.id());
    forget(connection.id());
  }

  private void forget(String id) {
    KafkaConnection connection = connections.remove(id);
    if (connection != null) {
      limits.remove(connection);
      greeting.remove(connection);
      throttled.remove(connection);
      held.closed(id);
      arriving.closed(id, System.nanoTime());
      connection.end();
      if (deferred.remove(connection)) {
        release(connection.deferred.receive());
        connection.deferred = null;
      }
      Optional.ofNullable(connection.takeLogin()).ifPresent(KafkaConnectionLoop::release);
      buffers.buffersChanged(connection);
    }
  }

  @Override
  public void close() {
    closed = true;
    selector.wakeup();
  }
}
