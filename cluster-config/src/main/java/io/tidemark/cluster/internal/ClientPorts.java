package io.tidemark.cluster.internal;

import akka.actor.typed.ActorSystem;
import com.typesafe.config.Config;
import io.tidemark.broker.AnswersOn;
import io.tidemark.broker.BrokerApi;
import io.tidemark.broker.ClientPort;
import io.tidemark.channel.ClientService;
import io.tidemark.channel.Connections;
import io.tidemark.channel.DataChannels;
import io.tidemark.channel.Listener;
import io.tidemark.channel.Port;
import io.tidemark.memory.MemoryBudget;
import io.tidemark.memory.NodeMemory;
import io.tidemark.metadata.RuntimeSettings;
import io.tidemark.protocol.SettingsOwner;
import io.tidemark.security.Quotas;
import io.tidemark.supervision.BackgroundFailures;
import io.tidemark.supervision.Supervisor;
import java.util.Optional;
import java.util.ServiceLoader;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import java.util.function.Function;

/** A node's ports for clients: Tidemark's own, and that for Kafka's clients if it is on. */
final class ClientPorts {
  private final Config config;
  private final Supervisor supervisor;
  private final BackgroundFailures failures;
  private final Quotas quotas;
  private final MemoryBudget memory;
  private final Connections connections;
  private final Listener own;
  private final Optional<ClientPort> kafka;

  /** Listens, but answers nothing yet. */
  ClientPorts(ActorSystem<?> system) {
    this.config = system.settings().config();
    this.supervisor = Supervisor.get(system);
    this.failures = BackgroundFailures.get(system);
    this.memory = NodeMemory.of(system);
    this.quotas = new Quotas(config);
    this.connections = Connections.get(system);
    this.own = connections.listen(Port.CLIENT);
    this.kafka =
        ServiceLoader.load(ClientPort.Provider.class, ClientPorts.class.getClassLoader()).stream()
            .flatMap(it -> it.get().open(config).stream())
            .findFirst();
    kafka.ifPresent(it -> system.classicSystem().registerOnTermination(it::close));
  }

  void limitBy(RuntimeSettings changed) {
    quotas.change(changed.of(SettingsOwner.Kind.QUOTA));
  }

  int port() {
    return own.number();
  }

  /** Empty when there is no such port. */
  String kafkaAddress() {
    return kafka.map(ClientPort::address).orElse("");
  }

  /**
   * @param ready connections are accepted when it has completed
   */
  void serve(int brokerId, BrokerApi broker, CompletionStage<?> ready) {
    int maxFetchBytes = DataChannels.largestMessage(config);
    Function<Executor, ClientService> requests =
        thread ->
            new ClientRequests(
                brokerId, new AnswersOn(thread::execute, broker), quotas, maxFetchBytes);
    ready.thenRun(() -> connections.serveClients(own, requests));
    Consumer<String> keysFailed =
        it -> failures.reportBriefly("Reading the changed files of tidemark.kafka.tls", it);
    kafka.ifPresent(
        it ->
            ready.thenRun(
                it.prepare(brokerId, broker, quotas, memory, supervisor::start, keysFailed)));
  }
}
