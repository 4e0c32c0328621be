package io.tidemark.internal.broker.access;

import com.typesafe.config.Config;
import io.tidemark.internal.memory.MemoryBudget;
import io.tidemark.internal.security.ClientQuotas;
import java.util.Optional;
import java.util.function.BiConsumer;
import java.util.function.Consumer;

/**
 * A network listener for clients of another protocol, such as Kafka's. Implementations live in
 * optional modules, and this interface lets a node start them without depending on those modules.
 */
public interface ClientPort extends AutoCloseable {

  /** Brings such a port from a module of its own; found by {@link java.util.ServiceLoader}. */
  interface Provider {
    /**
     * Listens, but answers nothing yet. Empty when the settings leave the port closed.
     *
     * @throws IllegalArgumentException when a setting is wrong
     */
    Optional<ClientPort> open(Config config);
  }

  /** The {@code host:port} by which clients reach it. */
  String address();

  /**
   * Prepares to answer clients, and returns the action that starts it.
   *
   * @param brokerId this node's
   * @param quotas shared with the other ports for clients
   * @param threads starts a named thread, whose failure fails the node
   * @param keysFailed gets the reason whenever the port cannot read its changed keys
   */
  Runnable prepare(
      int brokerId,
      BrokerApi broker,
      ClientQuotas quotas,
      MemoryBudget memory,
      BiConsumer<String, Runnable> threads,
      Consumer<String> keysFailed);

  /** Ends all connections. */
  @Override
  void close();
}
