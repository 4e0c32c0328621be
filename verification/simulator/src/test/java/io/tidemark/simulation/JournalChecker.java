package io.tidemark.simulation;

import static io.tidemark.simulation.engine.ClusterInvariant.JOURNAL_INDEX_MATCHES_LOG;
import static io.tidemark.simulation.engine.ClusterInvariant.JOURNAL_RECOVERS;
import static io.tidemark.simulation.engine.ClusterInvariant.JOURNAL_RESPONSES_MATCH_LOG;
import static java.nio.charset.StandardCharsets.UTF_8;

import io.tidemark.common.ErrorCode;
import io.tidemark.internal.entityjournal.JournalCommand;
import io.tidemark.internal.entityjournal.JournalTopic;
import io.tidemark.internal.entityjournal.StreamId;
import io.tidemark.internal.protocol.PartitionId;
import io.tidemark.internal.protocol.TopicName;
import io.tidemark.internal.protocol.metadata.PartitionState;
import io.tidemark.internal.stream.StreamHead;
import io.tidemark.simulation.engine.InvariantViolation;
import io.tidemark.simulation.engine.SeededRandom;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.function.BooleanSupplier;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * Tests the replicated journal, Tidemark's Akka Persistence plugin, in a simulation. It starts
 * three {@link SimulatedEntities} that compete for the same persistence IDs, and provides the
 * {@link JournalHistory} against which they check their results.
 *
 * <p>After the faults end, it checks that no rejected write was committed, that every replica's
 * index matches the log, and that entities can recover and write again.
 */
public final class JournalChecker implements Workload {
  /**
   * The persistence IDs in use. If the topic has two partitions, the last ID is in another
   * partition than the rest.
   */
  static final List<String> ENTITIES = List.of("a", "b", "A0");

  private final Simulation sim;
  private final Map<Integer, JournalHistory> histories = new HashMap<>();
  private final List<SimulatedEntities> clients = new ArrayList<>();
  private JournalTailReader tailReader;

  /** The writes that must never be committed, with their streams. */
  final Map<String, StreamId> rejectedWrites = new TreeMap<>();

  /** The "disk full" message that a scenario test makes all replicas see; null for enough space. */
  public String diskFull;

  public int pageBytes = 1 << 20;

  /** The next client's name. Names are never reused in a log, not even after a restore. */
  char nextName = 'A';

  JournalChecker(Simulation sim) {
    this.sim = sim;
  }

  @Override
  public void start(SeededRandom random) {
    if (sim.mix.hasTinyLimits()) {
      pageBytes = random.oneOf(List.of(0, 500, 1 << 20));
    }

    for (int i = 0; i < 3; i++) {
      newClient(nextName++, i == 0 ? -1 : 1 + random.below(sim.topology.nodes())).start(random);
    }
    if (random.happens(0.4)) {
      tailReader = new JournalTailReader(sim);
      tailReader.start(random);
    }
  }

  /** Creates the entities of one application process, which read from the leader. */
  public SimulatedEntities newClient(char name) {
    return newClient(name, /* localBroker= */ -1);
  }

  /**
   * Creates the entities of one application process, which read from the given broker, or from the
   * leader if that is −1.
   */
  public SimulatedEntities newClient(char name, int localBroker) {
    clients.add(new SimulatedEntities(sim, name, localBroker));
    return clients.get(clients.size() - 1);
  }

  /**
   * Maps a partition number of the journal to a partition of the simulated topic, which has fewer
   * partitions.
   */
  public PartitionId partition(int journalPartition) {
    return new PartitionId(
        sim.clients.topicId(TopicName.JOURNAL),
        journalPartition % sim.topology.topic(TopicName.JOURNAL).partitions());
  }

  public JournalHistory history(StreamId id) {
    return history(JournalTopic.DEFAULT.partitionOf(id));
  }

  JournalHistory history(int journalPartition) {
    PartitionId id = partition(journalPartition);
    return histories.computeIfAbsent(id.partition(), it -> newHistory(id)).update();
  }

  /**
   * Runs a check inside a future's callback. The future would swallow a violation, so the next step
   * throws it.
   */
  void check(Runnable check) {
    try {
      check.run();
    } catch (RuntimeException | AssertionError e) {
      sim.clients.after(
          0,
          "a check has failed",
          () -> {
            throw e;
          });
    }
  }

  private PartitionState stateOf(int journalPartition) {
    return sim.invariants.image().partition(partition(journalPartition));
  }

  /**
   * Describes what still has to recover: a request, a replica or the query. Null if nothing does.
   */
  @Override
  public String describePending() {
    for (int i = 0; i < sim.topology.topic(TopicName.JOURNAL).partitions(); i++) {
      for (int replica :
          stateOf(i) == null || stateOf(i).leader() < 0
              ? List.<Integer>of()
              : stateOf(i).replicas()) {
        SimulatedBroker broker = sim.node(replica).broker();
        SimulatedStandby standby = broker == null ? null : broker.standby(partition(i));
        if (standby == null
            || !standby.isLoaded()
            || standby.host.appliedOffset() < history(i).end()) {
          return "%s has not loaded %s".formatted(sim.node(replica), partition(i));
        }
      }
    }
    if (tailReader != null
        && stateOf(0) != null
        && stateOf(0).leader() >= 0
        && !tailReader.hasReadAll()) {
      return "the query has not read all";
    }
    return clients.stream().anyMatch(it -> it.pendingRequests > 0)
        ? "calls to the journal have not ended"
        : null;
  }

  private List<String> entitiesWithLeader() {
    return ENTITIES.stream()
        .filter(
            it ->
                stateOf(JournalTopic.DEFAULT.partitionOf(StreamId.Kind.EVENTS.of(it))).leader()
                    >= 0)
        .toList();
  }

  /** Checks that every entity whose partition has a leader can recover and write. */
  @Override
  public void probe() {
    SimulatedEntities last = newClient(nextName++);
    for (String id : entitiesWithLeader()) {
      awaitSuccess(last.loadSnapshot(id));
      awaitSuccess(last.loadState(id));
      recoverAndWrite(last, id);
    }
  }

  /** Checks that each replica's index matches the log. */
  @Override
  public void checkAfterRecovery() {
    runUntil(() -> describePending() == null);
    for (String id : entitiesWithLeader()) {
      Stream.of(StreamId.Kind.values()).forEach(kind -> requireIndexed(kind.of(id)));
    }
    rejectedWrites.forEach(
        (text, id) -> {
          if (history(id).offsetOf(text) != null) {
            throw new InvariantViolation(
                JOURNAL_RESPONSES_MATCH_LOG,
                text + " was refused or missed by a recovery, but is committed");
          }
        });
  }

  /**
   * Recovers an entity and writes an event. If an earlier, timed-out write arrives in between, the
   * new write is rightly rejected, and the entity starts again.
   */
  private void recoverAndWrite(SimulatedEntities client, String id) {
    StreamId stream = StreamId.Kind.EVENTS.of(id);
    long highest = awaitSuccess(client.recover(id));
    CompletableFuture<Long> write = client.writeAfter(id, highest);
    CompletableFuture<ErrorCode> error = write.handle((done, it) -> SimulatedEntities.errorOf(it));
    if (awaitSuccess(error) == ErrorCode.OUT_OF_ORDER_SEQUENCE_NUMBER
        && history(stream).latestVersion(stream).head().sequenceNr() != highest) {
      recoverAndWrite(client, id);
    } else {
      awaitSuccess(write);
    }
  }

  private void requireIndexed(StreamId id) {
    StreamHead expected = history(id).latestVersion(id).head();
    for (int replica : stateOf(JournalTopic.DEFAULT.partitionOf(id)).replicas()) {
      sim.node(replica)
          .broker()
          .standby(partition(JournalTopic.DEFAULT.partitionOf(id)))
          .state
          .handleQuery(
              UTF_8.encode(id.key()),
              response -> {
                StreamHead found = JournalCommand.Result.decode(response).head();
                if (!found.equals(expected)) {
                  throw new InvariantViolation(
                      JOURNAL_INDEX_MATCHES_LOG,
                      "broker %s has %s for %s, not %s"
                          .formatted(replica, found, id.key(), expected));
                }
              });
    }
  }

  /**
   * Runs the simulation until the request completes, and returns its result. A failure is a
   * violation.
   */
  public <T> T awaitSuccess(CompletableFuture<T> call) {
    runUntil(call::isDone);
    // A check that failed in a callback is thrown by the next step.
    sim.step();
    try {
      return call.join();
    } catch (CompletionException e) {
      throw new InvariantViolation(
          JOURNAL_RECOVERS, "a call failed without a fault: " + e.getCause(), e);
    }
  }

  public void runUntil(BooleanSupplier condition) {
    long end = sim.now + sim.recoveryTimeoutNanos();
    while (!condition.getAsBoolean()) {
      if (sim.now > end) {
        throw new InvariantViolation(
            JOURNAL_RECOVERS, "the journal does not get there: " + describePending());
      }
      sim.step();
    }
  }

  private JournalHistory newHistory(PartitionId id) {
    LogOracle log = sim.invariants.partition(id).oracle();
    log.onRestart = histories::clear;
    return new JournalHistory(log);
  }

  /**
   * Stops the clients, whose expectations may no longer hold, and starts new clients once it is
   * known which logs have survived.
   */
  @Override
  public void recordsMayBeLost(Predicate<String> topics) {
    if (!topics.test(TopicName.JOURNAL) || clients.isEmpty()) {
      return;
    }
    clients.forEach(it -> it.port.stopped = true);
    if (tailReader != null) {
      tailReader.port.stopped = true;
      tailReader = null;
    }
    rejectedWrites.clear();
    clients.clear();
    sim.clients.whenDecided(
        List.of(TopicName.JOURNAL),
        () -> {
          sim.coverage.count("journal-after-possible-loss");
          start(sim.random);
        });
  }
}
