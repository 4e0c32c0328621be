package io.tidemark.simulation;

import static io.tidemark.simulation.SimulatedNetwork.CLIENT_ENDPOINT;
import static io.tidemark.simulation.Simulation.MS;

import io.tidemark.common.ErrorCode;
import io.tidemark.internal.metadata.MetadataImage;
import io.tidemark.internal.protocol.PartitionId;
import io.tidemark.internal.protocol.TopicName;
import io.tidemark.internal.protocol.controller.ControllerRequest;
import io.tidemark.internal.protocol.controller.ControllerRequest.CreateInternalTopic;
import io.tidemark.internal.protocol.controller.ControllerRequest.CreateTopic;
import io.tidemark.internal.protocol.controller.ControllerResponse;
import io.tidemark.internal.protocol.metadata.DeclaredRetention;
import io.tidemark.internal.protocol.metadata.PartitionState;
import io.tidemark.internal.protocol.metadata.StateMachineHosts;
import io.tidemark.internal.protocol.replica.DeleteRecordsRequest;
import io.tidemark.internal.protocol.replica.ListOffsetsRequest;
import io.tidemark.internal.protocol.replica.ListOffsetsResponse;
import io.tidemark.internal.wire.BrokerMessage.TopicDescribed;
import io.tidemark.internal.wire.ReplicaMessage.ControllerAnswered;
import io.tidemark.simulation.engine.SeededRandom;
import io.tidemark.simulation.engine.VirtualTimeScheduler.Kind;
import io.tidemark.simulation.plan.SimulationFeature;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.function.Consumer;
import java.util.function.ObjLongConsumer;

/**
 * Creates a simulation's topics, starts its workloads, and provides what all simulated clients
 * need: timers, metadata lookups and requests to the controller. Clients run outside the nodes, at
 * endpoint 0 of the simulated network, so node crashes and clock faults do not affect them
 * directly.
 */
public final class SimulatedClients {
  /** Takes the place of the leader epoch in a request whose sender does not know that epoch. */
  public static final int ANY_LEADER_EPOCH = -1;

  private final Simulation sim;
  private final SeededRandom random;
  private final ResponseChecker responseChecker;
  private final Map<String, UUID> topics = new LinkedHashMap<>();

  SimulatedClients(Simulation sim, SeededRandom random) {
    this.sim = sim;
    this.random = random;
    this.responseChecker = new ResponseChecker(sim);
    for (ClusterTopology.TopicSpec topic : sim.topology.topics()) {
      topics.put(topic.name(), random.uuid());
    }
  }

  Simulation sim() {
    return sim;
  }

  SeededRandom random() {
    return random;
  }

  ResponseChecker responseChecker() {
    return responseChecker;
  }

  public UUID topicId(String topic) {
    return topics.get(topic);
  }

  void registerRestoredTopic(String topic, UUID id) {
    topics.put(topic, id);
  }

  public void start() {
    sim.topology.topics().forEach(this::create);
    if (sim.mix.has(SimulationFeature.TRANSACTIONS)) {
      createInternal(TopicName.GROUPS);
      createInternal(TopicName.TRANSACTIONS);
    }
    if (!sim.mix.has(SimulationFeature.SCRIPTED)) {
      sim.workloads.forEach(it -> it.start(random));
    }
  }

  void create(ClusterTopology.TopicSpec topic) {
    UUID id = topics.computeIfAbsent(topic.name(), name -> random.uuid());
    int initial = sim.mix.has(SimulationFeature.GROWTH) ? 1 : topic.replicas();
    CreateTopic request =
        new CreateTopic(id, topic.name(), topic.partitions(), initial, topic.configs())
            .withWantedReplicas(topic.replicas());
    if (TopicName.hasStandbys(topic.name())) {
      registerHosts(request);
      return;
    }
    sendToController(request, response -> {});
    after(
        300 * MS,
        "is the topic there?",
        () -> {
          if (!sim.invariants.image().topicsByName().containsKey(topic.name())) {
            create(topic);
          }
        });
  }

  /**
   * Keeps registering each newly started process as a host of this state machine or journal topic.
   */
  private void registerHosts(CreateTopic topic) {
    MetadataImage image = sim.invariants.image();
    image.brokers().values().stream()
        .map(it -> new StateMachineHosts.Host(it.id(), it.incarnation(), DeclaredRetention.NONE))
        .filter(it -> !image.hostsOf(topic.name()).contains(it))
        .forEach(
            it -> sendToController(new ControllerRequest.HostState(topic, it), response -> {}));
    after(300 * MS, "are all hosts known?", () -> registerHosts(topic));
  }

  private void createInternal(String name) {
    if (!sim.invariants.image().topicsByName().containsKey(name)) {
      sendToController(
          new CreateInternalTopic(name, topics.computeIfAbsent(name, it -> random.uuid()), 1, 3),
          response -> {});
      after(100 * MS, "is the topic there?", () -> createInternal(name));
    }
  }

  public void after(long delay, Object description, Runnable action) {
    sim.scheduler.add(sim.now + delay, Kind.CLIENT, 0, description, action);
  }

  private SimulatedBroker anyBroker() {
    for (int tries = 0; tries < 5; tries++) {
      SimulatedBroker broker = random.oneOf(sim.nodes()).broker();
      if (broker != null) {
        return broker;
      }
    }
    return null;
  }

  /** Asks the partition's leader to delete the records below a random committed offset. */
  void deleteRecords(PartitionId id) {
    PartitionState state = sim.invariants.partition(id).state();
    if (state == null || state.leader() < 0) {
      return;
    }
    long offset = random.below(sim.invariants.partition(id).oracle().end() + 1);
    DeleteRecordsRequest request = new DeleteRecordsRequest(id, state.leaderEpoch(), offset);
    sim.network.send(
        CLIENT_ENDPOINT,
        state.leader(),
        request,
        () -> {
          SimulatedReplica replica = sim.replicaAt(state.leader(), id);
          if (replica != null) {
            replica.handleRequest(request, replicaResponse -> {});
          }
        });
  }

  /**
   * Sends an offset lookup to the broker's replica, and checks the response, which may never
   * arrive.
   */
  void listOffsets(int broker, ListOffsetsRequest request, Consumer<ListOffsetsResponse> result) {
    sim.network.send(
        CLIENT_ENDPOINT,
        broker,
        request,
        () -> {
          SimulatedReplica replica = sim.replicaAt(broker, request.partition());
          if (replica != null) {
            ResponseChecker.StateAtRequest latest = responseChecker.captureState(replica);
            replica.handleRequest(
                request,
                replicaResponse -> {
                  ListOffsetsResponse response = (ListOffsetsResponse) replicaResponse;
                  responseChecker.checkListOffsetsResponse(latest, request, response);
                  sim.network.send(
                      broker, CLIENT_ENDPOINT, response, () -> result.accept(response));
                });
          }
        });
  }

  /**
   * Requests a topic's metadata from a random broker. The result may be outdated, and there is none
   * if the broker does not know the topic.
   */
  public void describe(String topic, Consumer<TopicDescribed> result) {
    lookUp(
        topic,
        (described, generation) -> {
          if (described.topicId() != null) {
            result.accept(described);
          }
        });
  }

  /**
   * Requests a topic's metadata from a random broker, and passes it on with that node's generation.
   */
  void lookUp(String topic, ObjLongConsumer<TopicDescribed> result) {
    SimulatedBroker broker = anyBroker();
    if (broker == null) {
      return;
    }
    int id = broker.node().id;
    sim.network.send(
        CLIENT_ENDPOINT,
        id,
        topic,
        () -> {
          if (!broker.isAlive()) {
            return;
          }
          TopicDescribed described = broker.core().describeTopic(topic);
          long generation = broker.node().generation;
          if (described.error() == ErrorCode.NONE) {
            sim.network.send(
                id, CLIENT_ENDPOINT, "metadata", () -> result.accept(described, generation));
          }
        });
  }

  /** Sends a request to the controller through a random broker. The response may never arrive. */
  public void sendToController(ControllerRequest request, Consumer<ControllerResponse> result) {
    askController(request, (answered, generation) -> result.accept(answered.response()));
  }

  /** Sends a request like {@link #sendToController}, and also passes on the broker's generation. */
  void askController(ControllerRequest request, ObjLongConsumer<ControllerAnswered> result) {
    SimulatedBroker broker = anyBroker();
    if (broker == null) {
      return;
    }
    int id = broker.node().id;
    sim.network.send(
        CLIENT_ENDPOINT,
        id,
        request,
        () -> {
          if (broker.isAlive()) {
            broker.forwardWithOffset(
                request,
                (response, offset) -> {
                  var answered = new ControllerAnswered(0, response, offset);
                  long generation = broker.node().generation;
                  sim.network.send(
                      id, CLIENT_ENDPOINT, response, () -> result.accept(answered, generation));
                });
          }
        });
  }

  /**
   * Runs the action once all partitions of the topics have chosen their logs after a forced
   * recovery.
   */
  void whenDecided(List<String> names, Runnable action) {
    if (names.stream()
        .flatMap(it -> sim.invariants.image().partitionsOf(it).stream())
        .anyMatch(it -> sim.invariants.partition(it).isUndecided())) {
      after(50 * MS, "an application waits for its topic", () -> whenDecided(names, action));
    } else {
      action.run();
    }
  }
}
