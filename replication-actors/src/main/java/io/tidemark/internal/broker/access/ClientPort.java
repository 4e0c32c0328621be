package io.tidemark.internal.broker.access;

import com.typesafe.config.Config;
import io.tidemark.internal.memory.MemoryBudget;
import io.tidemark.internal.security.ClientQuotas;
import io.tidemark.internal.tls.CertificateExpiry;
import java.util.Optional;
import java.util.function.BiConsumer;
import java.util.function.Consumer;

/**
 * A network listener for clients of another protocol, such as Kafka's. Implementations live in
 * optional modules, and this interface lets a node start them without depending on those modules.
 */
public interface ClientPort extends AutoCloseable {

  /**
   * Creates the listener of an optional module. Providers are found by {@link
   * java.util.ServiceLoader}.
   */
  interface Provider {
    /**
     * Binds the port without serving requests yet, or returns empty if the settings disable the
     * listener.
     *
     * @throws IllegalArgumentException when a setting is wrong
     */
    Optional<ClientPort> open(Config config);
  }

  /** Returns the {@code host:port} at which clients reach this listener. */
  String address();

  /**
   * Returns when the listener's certificate expires, or nothing without TLS. This may read files.
   */
  Optional<CertificateExpiry> certificateExpiry();

  /**
   * Prepares to serve clients, and returns the action that starts serving.
   *
   * @param brokerId this node's broker ID
   * @param quotas the client quotas, which all of the node's listeners share
   * @param threadStarter starts a named thread, whose failure fails the node
   * @param onKeyReloadFailure receives the reason whenever the listener cannot reload its TLS keys
   */
  Runnable prepare(
      int brokerId,
      BrokerApi broker,
      ClientQuotas quotas,
      MemoryBudget memory,
      BiConsumer<String, Runnable> threadStarter,
      Consumer<String> onKeyReloadFailure);

  /** Closes the port and all its connections. */
  @Override
  void close();
}
