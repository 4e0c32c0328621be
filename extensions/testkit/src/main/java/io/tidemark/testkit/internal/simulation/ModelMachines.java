package io.tidemark.testkit.internal.simulation;

import io.tidemark.internal.protocol.OperationKind;
import io.tidemark.machines.Command;
import io.tidemark.machines.internal.core.model.MachineCall;
import io.tidemark.machines.internal.core.model.MachineReply;
import io.tidemark.machines.internal.core.model.MachineSettings;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Gives {@code MachineTestKit} access to all simulated state machines of one type. It creates the
 * type's partitions within the simulation that all types share ({@link ModelApplication}), routes
 * commands and queries to the partitions by state machine ID, and computes the current states for
 * assertions by replaying the committed events.
 *
 * @param <S> type of the state
 */
public final class ModelMachines<S> {
  final HandlerChecks<S> checks;

  private final VirtualTime time;
  final List<ModelCluster> partitions = new ArrayList<>();
  private final Map<ModelCluster, ModelCluster.Client> clients = new HashMap<>();
  private final SortedMap<String, S> states = new TreeMap<>();

  /** For each partition, the offset up to which its events have been applied to {@link #states}. */
  private final Map<ModelCluster, Long> replayedOffsets = new HashMap<>();

  private int pendingRequests;

  ModelMachines(ModelTopics topics, ReleaseUnderTest<S> release) {

    time = topics.time;
    checks = new HandlerChecks<>(time, release, null);
    MachineSettings settings =
        checks.logic.settings().withSnapshots(1 + time.random.nextInt(300), 64 << 10);
    // Commands overtake each other only if they go to different partitions. Vary
    // the partition count, so that two IDs do not share a partition under every seed.
    int partitionCount = 1;
    if (!time.isFaultFree) {
      int maxCount = time.random.nextBoolean() ? 2 : 7;
      partitionCount += time.random.nextInt(maxCount);
    }
    for (ModelPartition partition :
        ModelPartition.create(topics, checks.logic.name(), partitionCount)) {
      partitions.add(
          new ModelCluster(
              partition,
              checks.logic.name() + "-" + partition.id.partition() + ": ",
              node -> new CheckedMachineLogic<>(node, checks.logic, settings, checks)));
    }
  }

  /**
   * Returns whether each partition has an idle leader, and its replicas have agreed on the type's
   * schema version.
   */
  boolean hasStarted() {
    int version = checks.logic.settings().version();
    return partitions.stream()
        .map(ModelCluster::leader)
        .allMatch(it -> it.isIdleLeader() && it.hasReachedVersion(version));
  }

  /**
   * Sends a command or query, runs the simulation until the reply arrives, and returns the reply.
   */
  public @Nullable Object ask(String id, Object request) {
    List<@Nullable MachineReply> replies = new ArrayList<>();
    send(id, request, replies::add);
    time.runUntil("state machine '" + id + "' replies", () -> !replies.isEmpty());
    MachineReply reply = replies.get(0);
    if (reply == null || reply.value() == null) {
      throw new AssertionError(describeFailure(id, request, reply));
    }
    return checks.logic.decodeReply(request, reply.value());
  }

  /** Sends a command without waiting for its reply. If the command fails later, the test fails. */
  public void tell(String id, Object command) {
    send(
        id,
        command,
        reply -> {
          if (reply == null || reply.value() == null) {
            time.recordFailure(describeFailure(id, command, reply));
          }
        });
  }

  private String describeFailure(String id, Object request, @Nullable MachineReply reply) {
    return "%.200s to %s '%s' has failed: %s"
        .formatted(
            ObjectDump.of(request),
            checks.logic.name(),
            id,
            reply == null ? "it has no reply" : reply.reason());
  }

  private void send(String id, Object request, Consumer<@Nullable MachineReply> onReply) {
    var encoded =
        new MachineCall(
            MachineCall.validateKeyPart("machine ID", id), "", checks.logic.encodeCall(request));
    ModelCluster partition = partitions.get(MachineCall.partitionOf(id, partitions.size()));
    pendingRequests++;
    clients
        .computeIfAbsent(partition, it -> it.new Client(-1))
        .send(
            request instanceof Command ? OperationKind.COMMAND : OperationKind.READ,
            encoded,
            (reply, position) -> {
              pendingRequests--;
              onReply.accept(reply);
            });
  }

  boolean hasAllReplies() {
    return pendingRequests == 0;
  }

  /** Discards the clients after a clock jump, because their sessions may have expired. */
  void discardClients() {
    clients.clear();
  }

  public S state(String id) {
    return states().getOrDefault(id, checks.logic.empty());
  }

  /**
   * Computes the states by replaying the committed events. No virtual time passes, so the states of
   * all types belong to the same instant.
   */
  public SortedMap<String, S> states() {
    for (ModelCluster cluster : partitions) {
      long endOffset = cluster.partition.endOffset();
      cluster.partition.replay(
          replayedOffsets.getOrDefault(cluster, 0L),
          endOffset,
          (id, event) -> checks.replayEvent(states, id, event));
      replayedOffsets.put(cluster, endOffset);
    }
    return states;
  }

  /** Returns the IDs in the named list, by evaluating its condition on the current states. */
  public List<String> list(String name) {
    // Reject an unknown list even if there are no states.
    checks.conditionOf(name);
    var ids =
        states().entrySet().stream()
            .filter(it -> checks.isListed(name, it.getValue()))
            .map(Map.Entry::getKey)
            .toList();
    time.throwIfFailed();
    return ids;
  }
}
