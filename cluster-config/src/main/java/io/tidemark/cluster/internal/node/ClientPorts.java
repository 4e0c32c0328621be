package io.tidemark.cluster.internal.node;

import akka.actor.typed.ActorSystem;
import com.typesafe.config.Config;
import io.tidemark.internal.broker.access.BrokerApi;
import io.tidemark.internal.broker.access.ClientPort;
import io.tidemark.internal.broker.access.ResponseDispatchingBroker;
import io.tidemark.internal.broker.actor.HeldRequests;
import io.tidemark.internal.channel.ClientRequestHandler;
import io.tidemark.internal.channel.ConnectionsExtension;
import io.tidemark.internal.channel.FrameSize;
import io.tidemark.internal.channel.handshake.PortKind;
import io.tidemark.internal.memory.MemoryBudget;
import io.tidemark.internal.memory.MemoryBudgetExtension;
import io.tidemark.internal.metadata.RuntimeSettings;
import io.tidemark.internal.protocol.metadata.SettingsOwner;
import io.tidemark.internal.security.ClientQuotas;
import io.tidemark.internal.supervision.BackgroundFailures;
import io.tidemark.internal.supervision.FatalFailureMonitor;
import io.tidemark.internal.tls.CertificateExpiry;
import java.util.Optional;
import java.util.ServiceLoader;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import java.util.function.Function;

/**
 * Opens a node's ports for Tidemark's and Kafka's clients, if the application wants them. A user's
 * traffic on both ports counts towards the same quotas. The ports are bound early, so that the
 * broker can tell the controller their port numbers, but handle requests only after {@link #serve}.
 */
public final class ClientPorts {
  private final Config config;
  private final FatalFailureMonitor failureMonitor;
  private final BackgroundFailures failures;
  private final ClientQuotas quotas;
  private final MemoryBudget memory;
  private final NativeClientPort nativePort;
  private final Optional<ClientPort> kafkaPort;

  /** Binds the ports without serving requests yet. */
  ClientPorts(ActorSystem<?> system) {
    this.config = system.settings().config();
    this.failureMonitor = FatalFailureMonitor.get(system);
    this.failures = BackgroundFailures.get(system);
    this.memory = MemoryBudgetExtension.of(system);
    this.quotas = new ClientQuotas(config);
    this.nativePort =
        new NativeClientPort(
            ConnectionsExtension.get(system), PortKind.CLIENT.configuredPort(config));
    this.kafkaPort =
        ServiceLoader.load(ClientPort.Provider.class, ClientPorts.class.getClassLoader()).stream()
            .flatMap(it -> it.get().open(config).stream())
            .findFirst();
    kafkaPort.ifPresent(it -> system.classicSystem().registerOnTermination(it::close));
  }

  /** Applies the client quotas that an operator has set at run time. */
  void updateQuotas(RuntimeSettings runtimeSettings) {
    quotas.setDynamicRates(runtimeSettings.of(SettingsOwner.Kind.QUOTA));
  }

  NativeClientPort nativePort() {
    return nativePort;
  }

  /** Returns the address for Kafka clients, or an empty string if their port is disabled. */
  String kafkaAddress() {
    return kafkaPort.map(ClientPort::address).orElse("");
  }

  /** Returns when the certificate of the port for Kafka's clients expires, if it has one. */
  public Optional<CertificateExpiry> kafkaCertificateExpiry() {
    return kafkaPort.flatMap(ClientPort::certificateExpiry);
  }

  /**
   * Connects both ports to the broker, so that they serve clients' requests.
   *
   * @param ready the ports start accepting connections when this stage completes
   */
  void serve(int brokerId, BrokerApi broker, HeldRequests heldRequests, CompletionStage<?> ready) {
    int maxFetchBytes = FrameSize.maxBytes(config);
    Function<Executor, ClientRequestHandler> handlerFactory =
        executor ->
            new ClientPortRequestHandler(
                brokerId,
                new ResponseDispatchingBroker(executor::execute, broker),
                heldRequests,
                quotas,
                maxFetchBytes);
    ready.thenRun(() -> nativePort.serve(handlerFactory));
    Consumer<String> onKeyReloadFailure =
        it -> failures.reportBriefly("Reading the changed files of tidemark.kafka.tls", it);
    kafkaPort.ifPresent(
        port ->
            ready.thenRun(
                port.prepare(
                    brokerId,
                    broker,
                    quotas,
                    memory,
                    failureMonitor::startThread,
                    onKeyReloadFailure)));
  }
}
