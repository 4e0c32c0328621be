package io.tidemark.internal.backup.ownership;

import io.tidemark.common.Backup;
import io.tidemark.internal.backup.context.BackupHealth;
import io.tidemark.internal.backup.context.BackupHealth.ProblemSource;
import io.tidemark.internal.backup.context.BackupPort;
import io.tidemark.internal.backup.context.BackupSettings;
import io.tidemark.internal.catalog.FencedObjectStore;
import io.tidemark.internal.catalog.FencingTokenFolder;
import io.tidemark.internal.catalog.FencingTokenFolder.Listing;
import io.tidemark.internal.controller.recovery.BackupChanges;
import io.tidemark.internal.metadata.RegisteredBroker;
import io.tidemark.internal.protocol.controller.ControllerResponse;
import io.tidemark.internal.protocol.metadata.StoreOwnership;
import io.tidemark.internal.protocol.metadata.StoreOwnership.FencingToken;
import io.tidemark.internal.protocol.metadata.StoreOwnership.Status;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.function.Consumer;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;

/**
 * Takes and keeps the cluster's folder in the store, or finds that another cluster has it.
 *
 * <p>After a restart of all nodes, a cluster cannot know whether it is a copy. So it claims the
 * folder, and waits. An owner that still runs answers with a new mark, which fences the copy. An
 * owner may be down for any time, so a cluster at new addresses also needs an operator's word.
 */
public final class StoreFolderOwnership {
  /** One claim follows another after a lease. The owner looks after two. */
  private static final int CLAIMS = 5;

  /** For a cluster that has moved or was recovered. So an original that starts with it wins. */
  private static final int DOUBTFUL_CLAIMS = 20;

  private static final int RIVAL_LEASES = 20;
  private static final int FAILURES = 3;

  /** An older copy is fenced even while its original is down. */
  static final long MARK_INTERVAL_MS = 60_000;

  /** A recovered directory that has missed more is an old copy, and no survivor. */
  private static final long MAX_LOST_MS = 900_000;

  private static final long MAX_TRUCE_MS = 86_400_000;

  private final BackupPort port;
  private final BackupSettings settings;
  private final BackupHealth health;
  private boolean busy;
  private long lookAt;
  private int failures;
  private int claims;

  /** The highest mark at the first claim. */
  private FencingToken claimed;

  /** The state that the store has confirmed; null unless this cluster owns the folder. */
  private StoreOwnership owned;

  /** The number of the last mark that this owner has stored. */
  private long written;

  private Map<Integer, RegisteredBroker> admitted = Map.of();
  private long stopwatchOffset = Long.MIN_VALUE;
  private String rival;
  private long rivalAt;

  public StoreFolderOwnership(BackupPort port, BackupSettings settings, BackupHealth health) {
    this.port = port;
    this.settings = settings;
    this.health = health;
    this.rival = writer().rival();
    this.rivalAt = port.nowMs();
  }

  private StoreOwnership writer() {
    return port.image().backups().writer();
  }

  public boolean owns() {
    return owned != null;
  }

  /** The fenced cluster may be the real one, and its tiered records are only in this folder. */
  public boolean mayDelete() {
    return owns()
        && writer().rival().isEmpty()
        && (rival.isEmpty()
            || port.nowMs() - rivalAt > Math.min(MAX_TRUCE_MS, settings.retentionMs()));
  }

  /** Above each committed number. It counts monotonic ms, so no wall clock can advance it. */
  public long stopwatch() {
    long now = port.nowMs();
    stopwatchOffset = Math.max(stopwatchOffset, writer().mark().number() + 1 - now);
    return now + stopwatchOffset;
  }

  public void step() {
    if (!busy && port.image().clusterId() != null && (port.nowMs() >= lookAt || hasNews())) {
      busy = true;
      UUID cluster = port.image().clusterId();
      port.offload(
          it -> new FencingTokenFolder(it.at("").store(), cluster).list(),
          this::listed,
          this::failed);
    }
  }

  private boolean hasNews() {
    return owns()
        && failures == 0
        && !(owned.equals(writer()) && admitted.equals(port.image().brokers()));
  }

  private void listed(Listing found) {
    FencingToken top = found.top();
    StoreOwnership writer = writer();
    if (owns() && top != null && top.number() < written) {
      // The store went back in time. After a break in the ownership, no old object is trusted.
      owned = null;
      pause(1);
      return;
    }
    if (top != null
        && writer.knows(top)
        && top.term() == writer.mark().term()
        && (writer.admits(port.process()) || top.term() == port.process())) {
      keep(found);
      return;
    }
    owned = null;
    claimed = claims == 0 ? top : claimed;
    boolean isDoubtful =
        writer.standing() != Status.NORMAL || !writer.addresses().equals(addresses());
    boolean hasWaited = claims >= (isDoubtful || ownAddress().isEmpty() ? DOUBTFUL_CLAIMS : CLAIMS);
    if (top != null && !writer.knows(top) && !mayBeLost(top)) {
      giveWay();
    } else if (top == null || (hasWaited && isAtHome())) {
      take(found);
    } else {
      if (hasWaited && ownAddress().isPresent()) {
        health.fail(
            ProblemSource.FOLDER,
            ("all nodes have new addresses, so this cluster may be a copy, and uploads nothing."
                    + " Give a copy an ID of its own with 'tidemark quorum fork'. If this is the original,"
                    + " set tidemark.backup.new-cluster-address = \"%s\" on all nodes")
                .formatted(ownAddress().get()));
      }
      write(FencingTokenFolder::claim, 1, () -> claims++);
    }
  }

  private boolean isAtHome() {
    List<Integer> home = writer().addresses();
    return home.isEmpty()
        || port.image().brokers().values().stream()
            .filter(it -> !it.fenced())
            .anyMatch(
                it ->
                    home.contains(it.addressHash())
                        || it.address().equals(settings.newClusterAddress()));
  }

  private boolean mayBeLost(FencingToken top) {
    return writer().standing() == Status.RECOVERED
        && top.equals(claimed)
        && top.number() - writer().mark().number() <= MAX_LOST_MS;
  }

  private void keep(Listing found) {
    if (found.rival().isPresent()) {
      rival = found.rival().get();
      rivalAt = port.nowMs();
    }
    String other = port.nowMs() - rivalAt < RIVAL_LEASES * settings.leaseMs() ? rival : "";
    if (other.isEmpty()) {
      health.clear(ProblemSource.RIVAL);
    } else {
      health.set(
          ProblemSource.RIVAL,
          ("another cluster with the same ID, at %s, wants to write to this cluster's folder in the"
                  + " store. It is fenced, and no backup expires while it runs. Stop it, or give it an"
                  + " ID of its own with 'tidemark quorum fork'")
              .formatted(other));
    }
    long now = stopwatch();
    long number = found.isClaimed() || now - writer().mark().number() > MARK_INTERVAL_MS ? now : 0;
    admitted = port.image().brokers();
    List<Long> processes =
        Stream.concat(
                Stream.of(port.process()),
                admitted.values().stream().map(StoreFolderOwnership::processOf))
            .distinct()
            .sorted()
            .toList();
    List<Integer> addresses = addresses();
    claims = 0;
    commit(
        it -> it.advancedTo(number).admitting(processes, addresses, other),
        () -> {
          owned = writer();
          FencingToken mark = owned.mark();
          write(
              it -> it.mark(mark, found),
              2,
              () -> {
                written = mark.number();
                health.clear(ProblemSource.FOLDER);
              });
        });
  }

  /** The next look admits the processes, when the leases of an earlier owner have ended. */
  private void take(Listing found) {
    UUID cluster = port.image().clusterId();
    FencingToken top = found.top();
    port.offload(
        it -> it.at("").list(cluster).stream().mapToLong(Backup::id).max().orElse(0),
        lastId -> {
          long above = Math.max(lastId, top == null ? 0 : top.number());
          FencingToken first = new FencingToken(Math.max(above + 1, stopwatch()), port.process());
          // The next look must still find a rival's note.
          Listing marks = new Listing(found.marks(), List.of());
          commit(
              it -> it.beginning(first, top),
              () -> write(it -> it.mark(first, marks), top == null ? 0 : 1, () -> {}));
        },
        this::failed);
  }

  /** The commit comes first, because a deposed controller does not know its successor's marks. */
  private void giveWay() {
    String address = ownAddress().orElse("unknown");
    claims = 0;
    commit(
        StoreOwnership::fenced,
        () -> {
          health.clear(ProblemSource.RIVAL);
          health.fail(ProblemSource.FOLDER, FencedObjectStore.FENCED);
          write(it -> it.protest(address), 2, () -> {});
        });
  }

  private static long processOf(RegisteredBroker broker) {
    return broker.incarnation().getLeastSignificantBits();
  }

  private Optional<String> ownAddress() {
    return port.image().brokers().values().stream()
        .filter(it -> processOf(it) == port.process())
        .map(RegisteredBroker::address)
        .findAny();
  }

  private List<Integer> addresses() {
    return RegisteredBroker.addressHashes(port.image().brokers().values());
  }

  private void commit(UnaryOperator<StoreOwnership> change, Runnable next) {
    if (change.apply(writer()).equals(writer())) {
      next.run();
      return;
    }
    port.decide(
        BackupChanges.writer(change),
        answer -> {
          if (answer instanceof ControllerResponse.Failed) {
            owned = null;
            pause(1);
          } else {
            next.run();
          }
        });
  }

  private void write(Consumer<FencingTokenFolder> change, int pauseLeases, Runnable done) {
    UUID cluster = port.image().clusterId();
    port.offload(
        it -> {
          change.accept(new FencingTokenFolder(it.at("").store(), cluster));
          return cluster;
        },
        written -> {
          failures = 0;
          done.run();
          pause(pauseLeases);
        },
        this::failed);
  }

  private void failed(RuntimeException failure) {
    if (++failures >= FAILURES && writer().standing() != Status.FENCED) {
      health.fail(ProblemSource.FOLDER, failure.getMessage());
    }
    pause(1);
  }

  private void pause(int leases) {
    busy = false;
    lookAt = port.nowMs() + leases * settings.leaseMs();
  }
}
