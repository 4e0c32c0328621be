package io.tidemark.internal.backup.ownership;

import static java.util.concurrent.TimeUnit.DAYS;
import static java.util.concurrent.TimeUnit.MINUTES;
import org.jspecify.annotations.Nullable;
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
 * Acquires and renews the cluster's exclusive right to write to its folder in the backup store. It
 * runs on the active controller. A cluster started from copied disks has the same ID as its
 * original, and the two would otherwise corrupt each other's backups.
 *
 * <p>The owner periodically commits a fencing token, which carries an increasing number, to its
 * metadata log and then writes it to the store. A cluster that finds a token there which its
 * metadata does not know has lost the folder to another cluster, and stops uploading.
 *
 * <p>After a restart of all nodes, a cluster cannot know whether it is the original or a copy. It
 * therefore writes an object that announces its claim to the folder, and waits, because an owner
 * that still runs answers with a new token. The original may also just be down, so a cluster whose
 * addresses have all changed additionally needs an operator's confirmation in {@code
 * tidemark.backup.new-cluster-address}.
 */
public final class StoreFolderOwnership {
  /**
   * How many claims, one per lease period, must go unanswered before the folder is taken. A running
   * owner checks for claims every two periods.
   */
  private static final int CLAIMS = 5;

  /**
   * The number of claims for a cluster that has moved or was recovered by force. It waits longer,
   * so that an original that starts at the same time wins.
   */
  private static final int DOUBTFUL_CLAIMS = 20;

  /** For how many lease periods a competing cluster is still reported after it was last seen. */
  private static final int RIVAL_LEASES = 20;
  /** How many consecutive failures of the store are needed before a problem is reported. */
  private static final int FAILURES = 3;

  /**
   * How often the owner writes a new token. A clone made before the last token is fenced even while
   * the original is down.
   */
  private static final long MARK_INTERVAL_MS = MINUTES.toMillis(1);

  /**
   * How far the metadata may lag behind the store's token after a forced quorum recovery. A larger
   * gap indicates an old clone rather than a surviving node.
   */
  private static final long MAX_LOST_MS = MINUTES.toMillis(15);

  private static final long MAX_DELETION_PAUSE_MS = DAYS.toMillis(1);

  /**
   * The highest backup ID that is believed. Backup IDs count milliseconds, so a higher ID in the store is forged. Continuing after it could
   * overflow the 18 digits in the names of tokens and manifests, which would stop backups for good.
   */
  private static final long MAX_PLAUSIBLE_ID = 1_000_000_000_000_000L;

  private final BackupPort port;
  private final BackupSettings settings;
  private final BackupHealth health;
  private boolean busy;
  private long checkAt;
  private int failures;
  private int claims;

  /** The store's highest fencing token when this cluster made its first claim; null if there was none. */
  private @Nullable FencingToken claimed;

  /**
   * The ownership state as of the last successful check of the store; null unless this cluster owns
   * the folder.
   */
  private @Nullable StoreOwnership owned;

  /** The number of the last fencing token that this owner has stored. */
  private long written;

  /** The brokers whose processes were allowed to write to the folder at the last renewal. */
  private Map<Integer, RegisteredBroker> admitted = Map.of();
  private long clusterTimeOffset = Long.MIN_VALUE;
  /** The address of the competing cluster that was last seen, or empty. */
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

  /**
   * Returns whether objects may be deleted. That waits after a competing cluster was seen, because
   * the fenced cluster may be the real one, and its tiered records exist only in this folder.
   */
  public boolean mayDelete() {
    return owns()
        && writer().rival().isEmpty()
        && (rival.isEmpty()
            || port.nowMs() - rivalAt > Math.min(MAX_DELETION_PAUSE_MS, settings.retentionMs()));
  }

  /**
   * Returns the monotonic cluster time in ms, from which fencing tokens and backup IDs are taken.
   * It continues above the last committed token, and no wall clock can advance it.
   */
  public long stopwatch() {
    long now = port.nowMs();
    clusterTimeOffset = Math.max(clusterTimeOffset, writer().mark().number() + 1 - now);
    return now + clusterTimeOffset;
  }

  /** Lists the fencing tokens in the store when a check is due, and then acquires, renews or gives up the ownership. */
  public void step() {
    if (!busy && port.image().clusterId() != null && (port.nowMs() >= checkAt || hasNews())) {
      busy = true;
      UUID cluster = port.image().requireClusterId();
      port.offload(
          catalogs -> new FencingTokenFolder(catalogs.at("").store(), cluster).list(),
          this::listed,
          this::failed);
    }
  }

  /** Returns whether the owner should renew early, because the brokers or the committed ownership have changed. */
  private boolean hasNews() {
    return owned != null && failures == 0
        && !(owned.equals(writer()) && admitted.equals(port.image().brokers()));
  }

  /** Compares the store's highest fencing token with the metadata, and then renews the ownership, takes the folder, claims it, or fences this cluster. */
  private void listed(Listing found) {
    FencingToken top = found.top();
    StoreOwnership writer = writer();
    if (owns() && top != null && top.number() < written) {
      // A token that this cluster wrote is gone, so the store was rolled back. Dropping the
      // ownership makes the next backup check that its older objects still exist.
      owned = null;
      pause(1);
      return;
    }
    if (top != null
        && writer.knows(top)
        && top.term() == writer.mark().term()
        && (writer.admits(port.process()) || top.term() == port.process())) {
      renewOwnership(found);
      return;
    }
    owned = null;
    if (claims == 0) { claimed = top; }
    boolean isDoubtful =
        writer.standing() != Status.NORMAL || !writer.addresses().equals(addresses());
    boolean hasWaited = claims >= (isDoubtful || ownAddress().isEmpty() ? DOUBTFUL_CLAIMS : CLAIMS);
    if (top != null && !writer.knows(top) && !mayBeFromLostQuorum(top)) {
      fenceSelf();
    } else if (top == null || (hasWaited && hasKnownOrConfirmedAddress())) {
      takeOwnership(found);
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

  /** Returns whether a live broker has one of the owner's recorded addresses or the address that an operator has confirmed, or no addresses are recorded yet. */
  private boolean hasKnownOrConfirmedAddress() {
    List<Integer> home = writer().addresses();
    return home.isEmpty()
        || port.image().brokers().values().stream()
            .filter(broker -> !broker.fenced())
            .anyMatch(
                broker ->
                    home.contains(broker.addressHash())
                        || broker.address().equals(settings.newClusterAddress()));
  }

  /** Returns whether an unknown token may be this cluster's own, whose metadata record was lost in a forced quorum recovery. */
  private boolean mayBeFromLostQuorum(FencingToken top) {
    return writer().standing() == Status.RECOVERED
        && top.equals(claimed)
        && top.number() - writer().mark().number() <= MAX_LOST_MS;
  }

  /** Allows the current brokers to write, and reports any competing cluster. Also writes a new fencing token if one is due or another cluster has claimed the folder. */
  private void renewOwnership(Listing found) {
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
        ownership -> ownership.advancedTo(number).admitting(processes, addresses, other),
        () -> {
          owned = writer();
          FencingToken mark = owned.mark();
          write(
              folder -> folder.mark(mark, found),
              2,
              () -> {
                written = mark.number();
                health.clear(ProblemSource.FOLDER);
              });
        });
  }

  /**
   * Takes over the folder by writing a first token. The nodes may write only after the next check,
   * when an earlier owner's leases have expired.
   */
  private void takeOwnership(Listing found) {
    UUID cluster = port.image().requireClusterId();
    FencingToken top = found.top();
    port.offload(
        catalogs ->
            catalogs.at("").list(cluster).stream()
                .mapToLong(Backup::id)
                .filter(id -> id <= MAX_PLAUSIBLE_ID)
                .max()
                .orElse(0),
        lastId -> {
          long above = Math.max(lastId, top == null ? 0 : top.number());
          FencingToken first = new FencingToken(Math.max(above + 1, stopwatch()), port.process());
          // Pass no notes for deletion, so that the next check still detects a competing cluster.
          Listing tokens = new Listing(found.tokens(), List.of());
          commit(
              ownership -> ownership.beginning(first, top),
              () -> write(folder -> folder.mark(first, tokens), top == null ? 0 : 1, () -> {}));
        },
        this::failed);
  }

  /**
   * Fences this cluster. That is committed before it is reported, because a deposed controller
   * would take its successor's tokens for another cluster's, but cannot commit.
   */
  private void fenceSelf() {
    String address = ownAddress().orElse("unknown");
    claims = 0;
    commit(
        StoreOwnership::fenced,
        () -> {
          health.clear(ProblemSource.RIVAL);
          health.fail(ProblemSource.FOLDER, FencedObjectStore.FENCED);
          write(folder -> folder.protest(address), 2, () -> {});
        });
  }

  private static long processOf(RegisteredBroker broker) {
    return broker.incarnation().getLeastSignificantBits();
  }

  private Optional<String> ownAddress() {
    return port.image().brokers().values().stream()
        .filter(broker -> processOf(broker) == port.process())
        .map(RegisteredBroker::address)
        .findAny();
  }

  private List<Integer> addresses() {
    return RegisteredBroker.addressHashes(port.image().brokers().values());
  }

  /** Commits a change of the ownership to the metadata log, and then runs {@code next}. If the controller rejects the change, the ownership is dropped instead. */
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

  /** Changes the folder of fencing tokens in the background. On success, runs {@code done} and schedules the next check after the given number of lease periods. */
  private void write(Consumer<FencingTokenFolder> change, int pauseLeases, Runnable done) {
    UUID cluster = port.image().requireClusterId();
    port.offload(
        catalogs -> {
          change.accept(new FencingTokenFolder(catalogs.at("").store(), cluster));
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
    checkAt = port.nowMs() + leases * settings.leaseMs();
  }
}
