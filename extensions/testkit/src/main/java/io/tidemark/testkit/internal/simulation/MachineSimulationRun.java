package io.tidemark.testkit.internal.simulation;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Objects.requireNonNull;
import static java.util.concurrent.TimeUnit.MILLISECONDS;
import static java.util.concurrent.TimeUnit.NANOSECONDS;

import io.tidemark.common.ErrorCode;
import io.tidemark.internal.protocol.LengthPrefixedList;
import io.tidemark.internal.protocol.OperationKind;
import io.tidemark.machines.internal.core.model.MachineCall;
import io.tidemark.machines.internal.core.model.MachineLogic;
import io.tidemark.machines.internal.core.model.MachineReply;
import io.tidemark.machines.internal.core.model.MachineSettings;
import io.tidemark.machines.internal.core.model.Payload;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * Executes the test kit's randomized test of a state machine type ({@code MachineSimulation}) for
 * one random seed. Three clients send random commands to a single state machine on a simulated
 * cluster that suffers crashes and network faults. Afterwards, every replica must have the state
 * that results from replaying all committed events.
 *
 * <p>If the test supplies an older release of the state machine type, nodes are also upgraded and
 * rolled back at random. The final replay is then omitted. Instead, whenever the older release
 * applies an event, the newer release must compute the same state from it.
 *
 * @param <S> type of the state
 */
final class MachineSimulationRun<S> {
  private static final String MACHINE_ID = "machine-1";

  /**
   * The sum of the maximum delays between a run's commands. The delays are random, so sending takes
   * about half as long.
   */
  private static final int SPREAD_MS = 3_000;

  private final VirtualTime time;
  private final HandlerChecks<S> checks;

  /** The checks of the older release, or null unless this is an upgrade test. */
  private final @Nullable HandlerChecks<?> olderChecks;

  /** By node ID, the release that the node and its client currently run. */
  private final Map<Integer, HandlerChecks<?>> releaseByNode = new HashMap<>();

  private final ModelCluster cluster;
  private final List<ModelCluster.Client> clients;
  private boolean hasRolledBack;
  private int commandsSent;

  MachineSimulationRun(
      VirtualTime time, ReleaseUnderTest<S> release, @Nullable ReleaseUnderTest<?> olderRelease) {
    this.time = time;
    checks = new HandlerChecks<>(time, release, null);
    olderChecks = olderRelease == null ? null : new HandlerChecks<>(time, olderRelease, checks);
    ModelPartition.NODE_IDS.forEach(
        it -> releaseByNode.put(it, olderChecks == null ? checks : olderChecks));
    // Use small sizes, so that a few commands are enough to cause snapshots, including chunked
    // ones.
    int snapshotBytes = 1 + time.random.nextInt(300);
    int chunkBytes = time.random.nextBoolean() ? 64 : 64 << 10;
    // Sometimes use a lower schema version, as handlers see it while a node still runs older code.
    boolean usesLatestVersion = olderChecks != null || time.random.nextBoolean();
    int versionsBehind =
        usesLatestVersion ? 0 : time.random.nextInt(release.logic.settings().version());
    cluster =
        new ModelCluster(
            time,
            nodeId ->
                checkedLogicFor(
                    nodeId,
                    releaseOn(nodeId),
                    it ->
                        it.withSnapshots(snapshotBytes, chunkBytes)
                            .withVersion(it.version() - versionsBehind)));
    clients = ModelPartition.NODE_IDS.stream().map(nodeId -> cluster.new Client(nodeId)).toList();
  }

  private HandlerChecks<?> releaseOn(int nodeId) {
    return requireNonNull(releaseByNode.get(nodeId), "every node has a release from the start");
  }

  private static <T> MachineLogic<T> checkedLogicFor(
      int nodeId, HandlerChecks<T> release, UnaryOperator<MachineSettings> adjustSettings) {
    return new CheckedMachineLogic<>(
        nodeId, release.logic, adjustSettings.apply(release.logic.settings()), release);
  }

  /**
   * Sends random commands while injecting faults, and then checks that the handlers are
   * deterministic and that the replicas have the right state.
   */
  void run(int commandCount) {
    BooleanSupplier isSending = () -> commandsSent < commandCount;
    time.schedule(0, () -> checks.runQueries(checks.logic.empty()));
    // Run longer if the type has several versions, because replicas need seconds to agree on one.
    int spreadMs = checks.logic.settings().version() > 1 ? 3 * SPREAD_MS : SPREAD_MS;
    time.repeatWhile(spreadMs / commandCount, isSending, this::sendRandomCommand);
    time.repeatWhile(1_500, isSending, this::skipToTimer);
    if (olderChecks != null) {
      startRandomDeployments(olderChecks, spreadMs / 10, isSending);
      cluster.startReplacingUnloadedLeaders();
    }
    time.runUntil("all commands are sent", () -> commandsSent == commandCount);
    cluster.stopFaults();
    ModelPartition.NODE_IDS.forEach(it -> deploy(it, checks));
    awaitReplies();
    time.schedule(0, checks::repeatOnOtherDates);
    time.schedule(0, checks::repeatInOtherIterationOrders);
    clients.forEach(this::requestReplicaState);
    awaitReplies();
  }

  /** Upgrades random nodes while the condition holds, and rolls a node back in one of six cases. */
  private void startRandomDeployments(
      HandlerChecks<?> rollbackRelease, int maxIntervalMs, BooleanSupplier condition) {
    time.repeatWhile(
        maxIntervalMs,
        condition,
        () -> {
          int nodeId = 1 + time.random.nextInt(clients.size());
          boolean rollsBack = time.random.nextInt(6) == 0;
          deploy(nodeId, rollsBack ? rollbackRelease : checks);
        });
  }

  /** Restarts a node with the given release, unless it already runs that release. */
  private void deploy(int nodeId, HandlerChecks<?> release) {
    if (!releaseOn(nodeId).equals(release)) {
      releaseByNode.put(nodeId, release);
      hasRolledBack |= release.equals(olderChecks);
      time.trace(
          () ->
              "node %s gets the %s release"
                  .formatted(nodeId, release.equals(olderChecks) ? "older" : "newer"));
      cluster.restart(nodeId);
    }
  }

  private void awaitReplies() {
    time.runUntil(
        "all requests have completed",
        () -> clients.stream().allMatch(it -> it.pendingRequests() == 0));
  }

  private void sendRandomCommand() {
    commandsSent++;
    int index = time.random.nextInt(clients.size());
    HandlerChecks<?> release = releaseOn(index + 1);
    Payload command = release.generateCommand();
    clients
        .get(index)
        .send(
            OperationKind.COMMAND,
            new MachineCall(MACHINE_ID, "", command),
            (reply, position) -> {
              if (reply != null) {
                checkReply(release, command, reply);
              }
            });
  }

  /**
   * Fails the test if a command was rejected unexpectedly, or if the sender's release cannot read
   * the reply during an upgrade.
   */
  private void checkReply(HandlerChecks<?> release, Payload command, MachineReply reply) {
    Object decodedCommand = release.logic.decodeCall(command);
    if (reply.error() != ErrorCode.NONE) {
      // The older release may reject commands. Any other failure of a handler has already been
      // reported by HandlerChecks.
      if (olderChecks == null || reply.error() == ErrorCode.MESSAGE_TOO_LARGE) {
        time.recordFailure(ObjectDump.of(decodedCommand) + " has failed: " + reply.reason());
      }
    } else if (olderChecks != null && (release.equals(checks) || !hasRolledBack)) {
      checks.runOrFailTest(
          () -> "Reading the other release's reply to " + ObjectDump.of(decodedCommand),
          () ->
              Optional.ofNullable(release.logic.decodeReply(decodedCommand, reply.requireValue())));
    }
  }

  /**
   * Advances the clock to a random timer, because a run covers only seconds and a timer may be set
   * for days.
   */
  private void skipToTimer() {
    if (!checks.startedTimers.isEmpty()) {
      MachineLogic.Timer timer =
          checks.startedTimers.get(time.random.nextInt(checks.startedTimers.size()));
      long remainingMs =
          timer.delayMs() >= 0 ? timer.delayMs() : timer.atMs() - ModelNode.START_MS - time.nowMs();
      long skipMs = Math.min(remainingMs, NANOSECONDS.toMillis(time.maxSkipNanos()));
      if (skipMs > 0) {
        time.trace(() -> skipMs + " ms pass");
        time.skip(MILLISECONDS.toNanos(skipMs));
      }
    }
  }

  /** Requests a dump of the state from the client's own node, and checks it when it arrives. */
  private void requestReplicaState(ModelCluster.Client client) {
    client.send(
        OperationKind.READ,
        new MachineCall(MACHINE_ID, "", new Payload("", LengthPrefixedList.EMPTY)),
        this::compareWithReplay);
  }

  /**
   * Fails the test unless a replica's state equals a replay of the committed events before the
   * given offset.
   */
  private void compareWithReplay(@Nullable MachineReply reply, long position) {
    if (reply == null || reply.value() == null) {
      time.recordFailure(
          "A replica has no state: " + (reply == null ? "it does not answer" : reply.reason()));
      return;
    }
    if (olderChecks != null) {
      // Skip the replay in an upgrade test, because the releases may have different empty states.
      // Their results have already been compared for each event.
      return;
    }
    Map<String, S> states = new HashMap<>();
    cluster.partition.replay(0, position, (id, event) -> checks.replayEvent(states, id, event));
    S replayed = states.getOrDefault(MACHINE_ID, checks.logic.empty());
    String replicaDump = UTF_8.decode(reply.value().bytes()).toString();
    if (!replicaDump.equals(checks.dump(replayed))) {
      time.recordFailure(
          "A replica differs from a replay of all events.%nReplica: %s%nReplay:  %s"
              .formatted(replicaDump, checks.dump(replayed)));
    }
  }
}
