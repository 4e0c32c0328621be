package io.tidemark.internal.coordinator.group;

import static io.tidemark.internal.coordinator.group.GroupSimulation.MS;
import static io.tidemark.internal.coordinator.group.GroupSimulation.check;

import io.tidemark.common.ErrorCode;
import io.tidemark.internal.protocol.PartitionId;
import io.tidemark.internal.protocol.group.CommittedOffset;
import io.tidemark.internal.protocol.group.GroupRequest;
import io.tidemark.internal.protocol.group.GroupRequest.CommitInTransaction;
import io.tidemark.internal.protocol.group.GroupRequest.CommitOffsets;
import io.tidemark.internal.protocol.group.GroupRequest.FetchOffsets;
import io.tidemark.internal.protocol.group.GroupResponse;
import io.tidemark.internal.protocol.group.GroupResponse.OffsetsFetched;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Consumer;

/** An application that copies the records of its partitions. A subclass is its group's protocol. */
abstract class SimulatedCopier {
  static final String GROUP = KafkaGroupSimulation.GROUP;
  static final long HEARTBEAT_NANOS = 500 * MS;
  static final int REQUEST_TIMEOUT_MS = 2_000;

  private static final Comparator<PartitionId> ORDER =
      Comparator.comparingInt(PartitionId::partition);
  private static final long UNKNOWN = -1;
  private static final int MAX_COMMITS_IN_FLIGHT = 4;

  final KafkaGroupSimulation world;
  final GroupSimulation sim;
  final String name;

  /** Null unless it is static. */
  final String instanceId;

  /** The next offset to read in each partition that it owns. */
  final Map<PartitionId, Long> positions = new TreeMap<>(ORDER);

  final Set<PartitionId> revoking = new TreeSet<>(ORDER);
  boolean isLeaving;
  long pausedUntil;

  private final SimulatedConnection connection;
  private final Set<PartitionId> uncommitted = new TreeSet<>(ORDER);
  private int commitsInFlight;
  private boolean isInTransaction;
  private boolean isFetching;
  private boolean isGone;

  /** Counts the changes of its partitions. */
  private int changes;

  SimulatedCopier(KafkaGroupSimulation world, String name, String instanceId) {
    this.world = world;
    this.sim = world.sim;
    this.name = name;
    this.instanceId = instanceId;
    this.connection = new SimulatedConnection(sim);
    tick();
  }

  /** Takes the next step of its membership, and returns whether it may read now. */
  abstract boolean step();

  abstract CommitOffsets commitOf(List<CommittedOffset> offsets);

  boolean usesTransactions() {
    return world.usesTransactions;
  }

  boolean isInTransaction() {
    return isInTransaction;
  }

  boolean isGone() {
    return isGone;
  }

  boolean reads(PartitionId partition) {
    return positions.containsKey(partition) && !revoking.contains(partition);
  }

  void leave() {
    isLeaving = true;
  }

  /** Its process ends. */
  void exit() {
    if (!isGone && instanceId != null) {
      world.stopped(instanceId);
    }
    isGone = true;
    connection.close();
  }

  private void tick() {
    sim.after(
        (40 + sim.random.nextInt(80)) * MS,
        () -> {
          if (!isGone) {
            if (sim.now >= pausedUntil && connection.poll() && step()) {
              work();
            }
            tick();
          }
        });
  }

  void whenAwake(Runnable action) {
    if (sim.now < pausedUntil) {
      sim.after(100 * MS, () -> whenAwake(action));
    } else if (!isGone) {
      action.run();
    }
  }

  void send(GroupRequest request, int timeoutMs, Consumer<GroupResponse> respond) {
    connection.send(request, timeoutMs, response -> whenAwake(() -> respond.accept(response)));
  }

  void own(PartitionId partition) {
    if (positions.putIfAbsent(partition, UNKNOWN) == null) {
      changes++;
    }
  }

  void drop(Collection<PartitionId> partitions) {
    for (PartitionId partition : List.copyOf(partitions)) {
      positions.remove(partition);
      revoking.remove(partition);
      uncommitted.remove(partition);
      changes++;
    }
  }

  /** The group has removed or fenced this member. */
  void handleExpulsion(GroupResponse rejection) {
    check(!world.isCalm, "%s is healthy, and got %s", name, rejection);
    sim.count("expelled-" + rejection.error());
    drop(positions.keySet());
  }

  /**
   * Commits what it has read, and returns whether that is done. A worker's transaction is not
   * awaited: the group must fence it.
   */
  boolean drain() {
    if (commitsInFlight == 0) {
      List.copyOf(uncommitted).forEach(this::commit);
    }
    return commitsInFlight == 0;
  }

  private void work() {
    if (isInTransaction) {
      return;
    }
    if (positions.containsValue(UNKNOWN) && !isFetching && commitsInFlight == 0) {
      fetchPositions();
    }
    List<PartitionId> readable =
        positions.keySet().stream()
            .filter(it -> positions.get(it) != UNKNOWN && positions.get(it) < world.end())
            .filter(it -> !revoking.contains(it))
            .toList();
    if (readable.isEmpty() || commitsInFlight >= MAX_COMMITS_IN_FLIGHT) {
      drain();
      return;
    }
    PartitionId partition = readable.get(sim.random.nextInt(readable.size()));
    long from = positions.get(partition);
    long to = Math.min(world.end(), from + 1 + sim.random.nextInt(8));
    if (usesTransactions()) {
      copyInTransaction(partition, from, to);
    } else {
      world.ledger.copied(name, partition, from, to);
      positions.put(partition, to);
      uncommitted.add(partition);
      commit(partition);
    }
  }

  private void fetchPositions() {
    int before = changes;
    isFetching = true;
    send(
        new FetchOffsets(GROUP),
        REQUEST_TIMEOUT_MS,
        response -> {
          isFetching = false;
          if (response instanceof OffsetsFetched fetched && changes == before) {
            Map<PartitionId, Long> found = new TreeMap<>(ORDER);
            fetched.offsets().forEach(it -> found.put(it.partition(), it.offset()));
            fetched.unstable().forEach(it -> found.put(it, UNKNOWN));
            positions.replaceAll((it, at) -> at == UNKNOWN ? found.getOrDefault(it, 0L) : at);
          }
        });
  }

  private void commit(PartitionId partition) {
    long offset = positions.get(partition);
    commitsInFlight++;
    send(
        commitOf(List.of(new CommittedOffset(partition, offset, 0))),
        REQUEST_TIMEOUT_MS,
        response -> {
          commitsInFlight--;
          if (!response.error().isRetriable()) {
            check(
                !world.isCalm || response.error() == ErrorCode.NONE,
                "%s commits its own partition, and gets %s",
                name,
                response);
            if (positions.getOrDefault(partition, UNKNOWN) == offset) {
              uncommitted.remove(partition);
            }
          }
        });
  }

  /** A worker does it, sometimes slowly, with the membership in which the records were read. */
  private void copyInTransaction(PartitionId partition, long from, long to) {
    CommitOffsets commit = commitOf(List.of(new CommittedOffset(partition, to, 0)));
    isInTransaction = true;
    Runnable work =
        () -> {
          var transaction = world.transactions.begin(() -> isInTransaction = false);
          send(
              new CommitInTransaction(commit, transaction.producer),
              REQUEST_TIMEOUT_MS,
              response -> {
                boolean commits = response.error() == ErrorCode.NONE;
                if (transaction.end(commits) && commits) {
                  world.ledger.copied(name, partition, from, to);
                  positions.replace(partition, from, to);
                }
              });
        };
    int workMs = sim.random.nextInt(20) == 0 ? sim.random.nextInt(4_000) : 0;
    sim.after(workMs * MS, () -> whenAwake(work));
  }

  @Override
  public String toString() {
    return getClass().getSimpleName() + " " + name;
  }
}
