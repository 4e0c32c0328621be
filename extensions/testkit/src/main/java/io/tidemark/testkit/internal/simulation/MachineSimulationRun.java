package io.tidemark.testkit.internal.simulation;

import static java.util.concurrent.TimeUnit.NANOSECONDS;
import static java.util.concurrent.TimeUnit.MILLISECONDS;
import org.jspecify.annotations.Nullable;
import java.util.Optional;
import static java.util.Objects.requireNonNull;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.tidemark.common.ErrorCode;
import io.tidemark.internal.protocol.LengthPrefixedList;
import io.tidemark.internal.protocol.OperationKind;
import io.tidemark.internal.security.Caller;
import io.tidemark.machine.internal.core.model.MachineCall;
import io.tidemark.machine.internal.core.model.MachineLogic;
import io.tidemark.machine.internal.core.model.MachineReply;
import io.tidemark.machine.internal.core.model.MachineSettings;
import io.tidemark.machine.internal.core.model.Payload;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.BooleanSupplier;
import java.util.function.UnaryOperator;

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
  private static final String ID = "machine-1";

  /**
   * The sum of the maximum delays between a run's commands. The delays are random, so sending takes
   * about half as long.
   */
  private static final int SPREAD_MS = 3_000;

  private final VirtualTime time;
  private final HandlerChecks<S> checks;

  /** The checks of the older release, or null unless this is an upgrade test. */
  private final @Nullable HandlerChecks<?> older;

  /** By node ID, the release that the node and its client currently run. */
  private final Map<Integer, HandlerChecks<?>> deployed = new HashMap<>();

  private final ModelCluster cluster;
  private final List<ModelCluster.Caller> callers;
  private boolean hasRolledBack;
  private int sent;

  MachineSimulationRun(VirtualTime time, ReleaseUnderTest<S> release, @Nullable ReleaseUnderTest<?> before) {
    this.time = time;
    checks = new HandlerChecks<>(time, release, null);
    older = before == null ? null : new HandlerChecks<>(time, before, checks);
    ModelPartition.NODES.forEach(it -> deployed.put(it, older == null ? checks : older));
    // Use small sizes, so that a few commands are enough to cause snapshots, including chunked
    // ones.
    int snapshotBytes = 1 + time.random.nextInt(300);
    int chunkBytes = time.random.nextBoolean() ? 64 : 64 << 10;
    // Sometimes use a lower schema version, as handlers see it while a node still runs older code.
    boolean usesLatestVersion = older != null || time.random.nextBoolean();
int versionsBehind = usesLatestVersion ? 0 : time.random.nextInt(release.logic.settings().version());
    cluster =
        new ModelCluster(
            time,
            node ->
                logicOn(
                    node,
                    releaseOn(node),
                    it ->
                        it.withSnapshots(snapshotBytes, chunkBytes)
                            .withVersion(it.version() - versionsBehind)));
    callers = ModelPartition.NODES.stream().map(node -> cluster.new Caller(node)).toList();
  }

  private HandlerChecks<?> releaseOn(int nodeId) { return requireNonNull(deployed.get(nodeId), "every node has a release from the start"); }

private static <T> MachineLogic<T> logicOn(
      int node, HandlerChecks<T> code, UnaryOperator<MachineSettings> settings) {
    return new CheckedMachineLogic<>(
        node, code.logic, settings.apply(code.logic.settings()), code, /* stubs= */ null);
  }

  /** Sends random commands while injecting faults, and then checks that the handlers are deterministic and that the replicas have the right state. */
  void run(int commands) {
    BooleanSupplier isSending = () -> sent < commands;
    time.after(0, () -> checks.query(checks.logic.empty()));
    // Run longer if the type has several versions, because replicas need seconds to agree on one.
    int spreadMs = checks.logic.settings().version() > 1 ? 3 * SPREAD_MS : SPREAD_MS;
    time.repeat(spreadMs / commands, isSending, this::send);
    time.repeat(1_500, isSending, this::skipToTimer);
    if (older != null) {
      startRandomDeployments(older, spreadMs / 10, isSending);
      cluster.followDeclines();
    }
    time.runUntil("all commands are sent", () -> sent == commands);
    cluster.heal();
    ModelPartition.NODES.forEach(it -> deploy(it, checks));
    awaitReplies();
    time.after(0, checks::repeatOnOtherDates);
    time.after(0, checks::repeatInOtherOrders);
    callers.forEach(this::compareWithReplay);
    awaitReplies();
  }

  /** Upgrades random nodes while the condition holds, and rolls a node back in one of six cases. */
private void startRandomDeployments(HandlerChecks<?> rollbackRelease, int maxIntervalMs, BooleanSupplier condition) {
time.repeat(maxIntervalMs, condition, () -> { int node = 1 + time.random.nextInt(callers.size()); boolean rollsBack = time.random.nextInt(6) == 0; deploy(node, rollsBack ? rollbackRelease : checks); });
  }

  /** Restarts a node with the given release, unless it already runs that release. */
  private void deploy(int node, HandlerChecks<?> code) {
    if (!releaseOn(node).equals(code)) { deployed.put(node, code);
      hasRolledBack |= code.equals(older);
      time.step(
          () ->
              "node %s gets the %s release"
                  .formatted(node, code.equals(older) ? "older" : "newer"));
      cluster.restart(node);
    }
  }

  private void awaitReplies() {
    time.runUntil(
        "all requests have completed", () -> callers.stream().allMatch(it -> it.waiting() == 0));
  }

  private void send() {
    sent++;
    int index = time.random.nextInt(callers.size());
    HandlerChecks<?> code = releaseOn(index + 1);
    Payload command = code.newCommand();
    callers
        .get(index)
        .call(
            OperationKind.COMMAND,
            new MachineCall(ID, "", command),
            (reply, position) -> {
              if (reply != null) {
                replied(code, command, reply);
              }
            });
  }

  /** Fails the test if a command was rejected unexpectedly, or if the sender's release cannot read the reply during an upgrade. */
  private void replied(HandlerChecks<?> code, Payload command, MachineReply reply) {
    Object call = code.logic.decodeCall(command);
    if (reply.error() != ErrorCode.NONE) {
      // The older release may reject commands. Any other failure of a handler has already been
      // reported by HandlerChecks.
      if (older == null || reply.error() == ErrorCode.MESSAGE_TOO_LARGE) {
        time.fail(ObjectDump.of(call) + " has failed: " + reply.reason());
      }
    } else if (older != null && (code.equals(checks) || !hasRolledBack)) {
      checks.guarded(
          () -> "Reading the other release's reply to " + ObjectDump.of(call),
          () -> Optional.ofNullable(code.logic.decodeReply(call, reply.requireValue())));
    }
  }

  /**
   * Advances the clock to a random timer, because a run covers only seconds and a timer may be set
   * for days.
   */
  private void skipToTimer() {
    if (!checks.timers.isEmpty()) {
      MachineLogic.Timer timer = checks.timers.get(time.random.nextInt(checks.timers.size()));
      long left =
          timer.delayMs() >= 0
              ? timer.delayMs()
              : timer.atMs() - ModelNode.START_MS - time.nowMs();
      long ms = Math.min(left, NANOSECONDS.toMillis(time.maxSkipNanos()));
      if (ms > 0) {
        time.step(() -> ms + " ms pass");
        time.skip(MILLISECONDS.toNanos(ms));
      }
    }
  }

  /** Requests a dump of the state from the client's own node, and checks it when it arrives. */
  private void compareWithReplay(ModelCluster.Caller caller) {
    caller.call(
        OperationKind.READ,
        new MachineCall(ID, "", new Payload("", LengthPrefixedList.NONE)),
        this::compare);
  }

  /** Fails the test unless a replica's state equals a replay of the committed events before the given offset. */
  private void compare(@Nullable MachineReply reply, long position) {
    if (reply == null || reply.value() == null) {
      time.fail(
          "A replica has no state: " + (reply == null ? "it does not answer" : reply.reason()));
      return;
    }
    if (older != null) {
      // Skip the replay in an upgrade test, because the releases may have different empty states.
      // Their results have already been compared for each event.
      return;
    }
    Map<String, S> states = new HashMap<>();
    cluster.partition.replay(0, position, (id, event) -> checks.replay(states, id, event));
    S replayed = states.getOrDefault(ID, checks.logic.empty());
    String found = UTF_8.decode(reply.value().bytes()).toString();
    if (!found.equals(checks.dump(replayed))) {
      time.fail(
          "A replica differs from a replay of all events.%nReplica: %s%nReplay:  %s"
              .formatted(found, checks.dump(replayed)));
    }
  }
}
