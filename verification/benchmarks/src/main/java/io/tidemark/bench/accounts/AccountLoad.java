package io.tidemark.bench.accounts;

import akka.actor.AbstractActorWithTimers;
import akka.actor.ActorRef;
import akka.actor.ActorSelection;
import akka.actor.ActorSystem;
import akka.actor.ExtendedActorSystem;
import akka.actor.Props;
import akka.cluster.sharding.ShardRegion;
import java.time.Duration;
import java.util.Arrays;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;

/**
 * Sends deposits to sharded, persistent account entities while a test makes nodes fail. Each
 * account has at most one deposit in flight, which is retried through the next node until it is
 * acknowledged.
 *
 * <p>The replies show how long each account was unavailable, and whether it ran on two nodes at
 * once. At the end, {@link #stop} compares the journal with the acknowledged deposits to find lost
 * or duplicated events.
 */
public final class AccountLoad {
  private static final long RETRY_NANOS = 100_000_000;
  private static final long NANOS_PER_RETRY = 200_000;
  private static final long MAX_RETRY_NANOS = 2_000_000_000L;
  private static final long AUDIT_NANOS = 120_000_000_000L;
  private static final long AUDIT_RETRY_NANOS = 5_000_000_000L;
  private static final int AUDITS_AT_ONCE = 200;
  private static final Duration TICK = Duration.ofMillis(10);

  /**
   * What the journal has, compared with what was acknowledged.
   *
   * @param lost deposits that are missing, or were for a moment
   */
  public record Audit(long lost, long duplicates) {}

  /** Is notified of each acknowledged deposit. */
  public interface Listener {
    /**
     * @param begunAt of its first attempt, in the time of {@link System#nanoTime}
     */
    void deposited(int account, long begunAt);
  }

  private static final class Depositor {
    private final String id;
    private long number = 1;
    private long begunAt;
    private long sentAt;
    private long dueAt;
    private String owner = "";
    private final Set<String> former = new HashSet<>();
    private final DuplicateEntityDetector incarnations = new DuplicateEntityDetector();
    private boolean moves;
    private long backAt;
    private long takenAt;
    private int nextNode;
    private boolean isAudited;

    Depositor(int index) {
      id = "account-" + index;
      nextNode = index;
    }
  }

  private final ActorSystem system;
  private final List<ActorSelection> regions;
  private final long pauseNanos;
  private final Depositor[] accounts;
  private final ActorRef actor;
  private final Set<String> failed = new HashSet<>();
  private Listener listener = (account, begunAt) -> {};
  private final Map<String, Long> failures = new HashMap<>();
  private final CountDownLatch audited;
  private int waiting;
  private int away;
  private long lost;
  private long duplicates;
  private long concurrent;
  private long overlaps;
  private long delayed;
  private long longestStay;
  private boolean stopped;

  /**
   * @param nodes {@code host:port} of each
   * @param rate deposits a second into all accounts together, about
   */
  public AccountLoad(ActorSystem system, List<String> nodes, int accounts, int rate) {
    this.system = system;
    this.regions =
        nodes.stream()
            .map(
                node ->
                    system.actorSelection(
                        NodeAddressLookup.of(system, node) + AccountsExtension.REGION_PATH))
            .toList();
    this.pauseNanos = 1_000_000_000L * accounts / rate;
    this.audited = new CountDownLatch(accounts);
    this.accounts = new Depositor[accounts];
    Arrays.setAll(this.accounts, Depositor::new);
    this.actor =
        ((ExtendedActorSystem) system)
            .systemActorOf(Props.create(Client.class, () -> new Client(this)), "account-load");
  }

  private static final class Client extends AbstractActorWithTimers {
    private final AccountLoad load;

    Client(AccountLoad load) {
      this.load = load;
      getTimers().startTimerAtFixedRate("tick", 0, TICK);
    }

    @Override
    public Receive createReceive() {
      // The load begins when all nodes can take accounts, so that each gets its share.
      return receiveBuilder()
          .match(
              Integer.class,
              tick -> load.regions.get(0).tell(ShardRegion.getCurrentRegionsInstance(), getSelf()))
          .match(
              ShardRegion.CurrentRegions.class,
              all -> all.getRegions().size() == load.regions.size(),
              all -> getContext().become(depositing()))
          .build();
    }

    private Receive depositing() {
      return receiveBuilder()
          .match(Integer.class, tick -> load.send(System.nanoTime()))
          .match(
              String.class, response -> load.handleResponse(response.split(" "), System.nanoTime()))
          .build();
    }
  }

  private synchronized void send(long now) {
    if (stopped) {
      Arrays.stream(accounts)
          .filter(it -> !it.isAudited)
          .limit(AUDITS_AT_ONCE)
          .filter(it -> it.sentAt == 0 || now - it.sentAt >= AUDIT_RETRY_NANOS)
          .forEach(it -> send(it, AccountEntity.AUDIT, now));
      return;
    }
    // Otherwise the retries of many accounts would keep the nodes from recovering them.
    long leastNanos = Math.max(RETRY_NANOS, waiting * NANOS_PER_RETRY);
    for (Depositor account : accounts) {
      if (account.sentAt == 0 && now - account.dueAt >= 0) {
        waiting++;
        account.begunAt = now;
        send(account, "" + account.number, now);
      } else if (account.sentAt != 0
          && now - account.sentAt
              >= Math.max(leastNanos, Math.min(MAX_RETRY_NANOS, (now - account.begunAt) / 3))) {
        send(account, "" + account.number, now);
      }
    }
  }

  private void send(Depositor account, String command, long now) {
    account.sentAt = now;
    account.nextNode = (account.nextNode + 1) % regions.size();
    regions.get(account.nextNode).tell(account.id + " " + command, actor);
  }

  private void audited(Depositor account, long events, long different) {
    if (!account.isAudited) {
      account.isAudited = true;
      lost += Math.max(0, account.number - 1 - different);
      duplicates += events - different;
      audited.countDown();
    }
  }

  /**
   * Handles an audit reply, or a deposit reply: {@code account number balance owner time
   * incarnation failures}.
   */
  private synchronized void handleResponse(String[] words, long now) {
    int index = Integer.parseInt(words[0].substring("account-".length()));
    Depositor account = accounts[index];
    if (words[1].equals(AccountEntity.AUDIT)) {
      audited(account, Long.parseLong(words[2]), Long.parseLong(words[3]));
      return;
    }
    failures.merge(words[3], Long.parseLong(words[6]), Math::max);
    long respondedAtNanos = Long.parseLong(words[4]);
    concurrent += account.incarnations.overlaps(Long.parseLong(words[5]), respondedAtNanos) ? 1 : 0;
    long number = Long.parseLong(words[1]);
    String owner = words[3];
    if (account.former.contains(owner)) {
      overlaps++;
      delayed += respondedAtNanos - account.takenAt < 0 ? 1 : 0;
      return;
    }
    if (!owner.equals(account.owner) && failed.contains(account.owner)) {
      account.former.add(account.owner);
      away -= account.moves && account.backAt == 0 ? 1 : 0;
      account.backAt = now;
      account.takenAt = respondedAtNanos;
    }
    account.owner = owner;
    if (number == account.number && !stopped) {
      long balance = Long.parseLong(words[2]);
      lost += balance < number ? 1 : 0;
      longestStay = account.moves ? longestStay : Math.max(longestStay, now - account.begunAt);
      listener.deposited(index, account.begunAt);
      account.number = balance + 1;
      waiting -= account.sentAt == 0 ? 0 : 1;
      account.sentAt = 0;
      // Add jitter, or all accounts would send at the same moment.
      account.dueAt = now + (long) (pauseNanos * (0.5 + Math.random()));
    }
  }

  /**
   * Records that the test is about to make this node fail, and starts tracking its accounts.
   *
   * @return the incarnations of the node's actor system that currently host accounts
   */
  public synchronized Set<String> mark(String node) {
    longestStay = 0;
    away = 0;
    Set<String> failing = new HashSet<>();
    for (Depositor account : accounts) {
      account.moves = account.owner.startsWith(node + "#");
      account.backAt = 0;
      if (account.moves) {
        away++;
        failing.add(account.owner);
      }
    }
    failed.addAll(failing);
    return failing;
  }

  /**
   * Sends the next deposits to the failed node's accounts at once, so that the pause between
   * deposits does not count as failover time.
   */
  public synchronized void hurry() {
    long now = System.nanoTime();
    Arrays.stream(accounts).filter(it -> it.moves).forEach(it -> it.dueAt = now);
  }

  /** Writes and recoveries that have failed on nodes that did not fail themselves. */
  public synchronized long failedPersists() {
    return failures.entrySet().stream()
        .filter(it -> !failed.contains(it.getKey()))
        .mapToLong(Map.Entry::getValue)
        .sum();
  }

  /**
   * Returns, for each account of the most recently failed node, the {@link System#nanoTime} of the
   * first reply from another node, or 0 if there has been none yet.
   */
  public synchronized long[] backAt() {
    return Arrays.stream(accounts)
        .filter(account -> account.moves)
        .mapToLong(account -> account.backAt)
        .toArray();
  }

  /** Whether other nodes have answered for all accounts of the node that failed last. */
  public synchronized boolean areAllBack() {
    return away == 0;
  }

  /** How long a deposit took at most, in nanoseconds, into accounts of nodes that did not fail. */
  public synchronized long longestStay() {
    return longestStay;
  }

  /** The nodes that have accounts; empty as long as there are accounts that never answered. */
  public synchronized Set<String> owners() {
    Set<String> owners = new HashSet<>();
    for (Depositor account : accounts) {
      owners.add(account.owner);
    }
    return owners.contains("") ? Set.of() : owners;
  }

  /** Answers of a node that failed, after another one had answered for the same account. */
  public synchronized long overlaps() {
    return overlaps;
  }

  /** Those of the {@link #overlaps} that the failed node had sent before it was replaced. */
  public synchronized long delayed() {
    return delayed;
  }

  /** Counts replies that an actor sent after a newer actor for the same account had begun work. */
  public synchronized long concurrentAnswers() {
    return concurrent;
  }

  public synchronized void onDeposit(Listener newListener) {
    listener = newListener;
  }

  /** Answers for the first account as a second owner would. The checks must notice it. */
  public void plantSecondOwner() {
    actor.tell("%s 0 0 second-owner %s %2$s 0".formatted(accounts[0].id, System.nanoTime()), actor);
  }

  /** Purges the events of the second account. The checks must notice it. */
  public synchronized void plantLoss() {
    regions.get(0).tell(accounts[1].id + " " + AccountEntity.FORGET, actor);
  }

  /** Answers whose balance was lower than what was acknowledged. */
  public synchronized long lostSoFar() {
    return lost;
  }

  /** Deposits that were acknowledged. */
  public synchronized long deposits() {
    return Arrays.stream(accounts).mapToLong(account -> account.number - 1).sum();
  }

  /** Ends the deposits, and reads each account's events from the journal. */
  public Audit stop() throws InterruptedException {
    synchronized (this) {
      stopped = true;
      Arrays.stream(accounts).forEach(it -> it.sentAt = 0);
    }
    boolean isWhole = audited.await(AUDIT_NANOS, TimeUnit.NANOSECONDS);
    system.stop(actor);
    if (!isWhole) {
      throw new IllegalStateException(audited.getCount() + " accounts cannot read their events");
    }
    synchronized (this) {
      return new Audit(lost, duplicates);
    }
  }
}
