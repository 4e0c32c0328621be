package io.tidemark.internal.kafka;

import io.tidemark.internal.broker.access.BrokerApi;
import io.tidemark.internal.broker.access.ClientPort;
import io.tidemark.internal.kafka.common.KafkaKeystore;
import io.tidemark.internal.kafka.common.KafkaSettings;
import io.tidemark.internal.memory.MemoryBudget;
import io.tidemark.internal.memory.MemoryCategory;
import io.tidemark.internal.security.ClientMemoryLimiter;
import io.tidemark.internal.security.ClientQuotas;
import io.tidemark.internal.security.RateLimitedLogger;
import io.tidemark.internal.text.EscapingLogger;
import io.tidemark.internal.tls.CertificateExpiry;
import java.io.IOException;
import java.net.StandardSocketOptions;
import java.nio.channels.ClosedChannelException;
import java.nio.channels.ServerSocketChannel;
import java.nio.channels.SocketChannel;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import org.apache.kafka.common.network.ChannelBuilder;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;

/**
 * The TCP listener through which Kafka clients connect to a node, configured by {@code
 * tidemark.kafka.port}. It uses two threads: one accepts sockets, and the other runs the {@link
 * KafkaConnectionLoop} that serves them.
 */
final class KafkaPort implements ClientPort {
  private static final Logger LOG = EscapingLogger.of(KafkaPort.class);

  /**
   * The backoff after a failed accept. The cause, such as a lack of file handles, often persists.
   */
  private static final long ACCEPT_BACKOFF_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

  /**
   * How long the certificate's expiry date is cached. Opening a PKCS#12 file is deliberately slow,
   * so not every scrape of the metrics does it.
   */
  private static final long EXPIRY_CACHE_NANOS = TimeUnit.MINUTES.toNanos(1);

  private final RateLimitedLogger warnings = new RateLimitedLogger(LOG);
  private final KafkaSettings settings;
  private final ServerSocketChannel server;

  /** The loop that serves the connections, or null until {@link #prepare} has created it. */
  private volatile @Nullable KafkaConnectionLoop connectionLoop;

  private Optional<CertificateExpiry> expiry = Optional.empty();
  private long expiryReadAtNanos;

  private KafkaPort(KafkaSettings settings, ServerSocketChannel server) {
    this.settings = settings;
    this.server = server;
  }

  /**
   * Binds the configured address, without accepting connections yet.
   *
   * @throws IllegalStateException if the address cannot be bound
   */
  static KafkaPort listen(KafkaSettings settings) {
    try {
      ServerSocketChannel server = ServerSocketChannel.open();
      try {
        server.setOption(StandardSocketOptions.SO_REUSEADDR, true);
        server.bind(settings.bindAddress(), KafkaConnectionLoop.BACKLOG);
      } catch (IOException e) {
        server.close();
        throw e;
      }
      return new KafkaPort(settings, server);
    } catch (IOException e) {
      throw new IllegalStateException(
          "cannot listen for Kafka's clients on %s: %s; stop what uses it, or set another tidemark.kafka.port"
              .formatted(settings.bindAddress(), e.getMessage()),
          e);
    }
  }

  @Override
  public String address() {
    return settings.advertisedAddress();
  }

  @Override
  public synchronized Optional<CertificateExpiry> certificateExpiry() {
    long now = System.nanoTime();
    if (expiry.isEmpty() || now - expiryReadAtNanos >= EXPIRY_CACHE_NANOS) {
      expiryReadAtNanos = now;
      try {
        expiry = settings.security().keys().map(KafkaKeystore::readExpiry);
      } catch (IllegalArgumentException e) {
        // The listener keeps its previous keys too, and TlsKeyRotation reports the failure.
        LOG.debug("Cannot read when the certificate for Kafka's clients expires", e);
      }
    }
    return expiry;
  }

  @Override
  public Runnable prepare(
      int brokerId,
      BrokerApi broker,
      ClientQuotas quotas,
      MemoryBudget memory,
      BiConsumer<String, Runnable> startThread,
      Consumer<String> onKeyReloadFailure) {
    ClientMemoryLimiter clientMemory =
        new ClientMemoryLimiter(
            memory.open(MemoryCategory.REQUESTS, "kafka-port"),
            KafkaConnectionLoop.MAX_REQUEST_BYTES);
    RequestRouter router =
        new RequestRouter(
            brokerId,
            broker,
            settings,
            new RequestRouter.Memory(
                clientMemory, memory.open(MemoryCategory.REQUESTS, "kafka-port")),
            task -> requireLoop().execute(task));
    ChannelBuilder channelBuilder =
        settings.security().createChannelBuilder(router::apiVersionsResponse, broker::image);
    TlsKeyRotation keyRotation =
        new TlsKeyRotation(channelBuilder, settings.security(), onKeyReloadFailure);
    connectionLoop =
        new KafkaConnectionLoop(
            router, channelBuilder, settings.maxConnections(), quotas, memory, keyRotation);
    startThread.accept("tidemark-kafka-network", connectionLoop);
    return () -> {
      startThread.accept("tidemark-kafka-accept", this::acceptConnections);
      LOG.info("Kafka's clients can connect to {}", settings.advertisedAddress());
    };
  }

  private KafkaConnectionLoop requireLoop() {
    KafkaConnectionLoop loop = connectionLoop;
    if (loop == null) {
      throw new IllegalStateException("the port serves no connections before it has been prepared");
    }
    return loop;
  }

  private void acceptConnections() {
    while (server.isOpen()) {
      try {
        SocketChannel socket = server.accept();
        if (!requireLoop().offer(socket)) {
          socket.close();
        }
      } catch (ClosedChannelException e) {
        return;
      } catch (IOException e) {
        warnings.warn(() -> "Cannot accept a connection of a Kafka client; trying again: " + e);
        LockSupport.parkNanos(ACCEPT_BACKOFF_NANOS);
      }
    }
  }

  @Override
  public void close() {
    try {
      server.close();
    } catch (IOException e) {
      LOG.warn("Cannot close the port for Kafka's clients", e);
    }
    if (connectionLoop != null) {
      connectionLoop.close();
    }
  }
}
