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
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/**
 * Deposits into all accounts, one deposit after the other for each. One that is not answered is
 * sent again, to the next node.
 */
public final class AccountLoad {
  private static final long RETRY_NANOS = 100_000_000;
  private static final Duration TICK = Duration.ofMillis(10);

  /** Hears of each acknowledged deposit. */
  public interface Listener {
    /**
     * @param begunAt of its first attempt, in the time of {@link System#nanoTime}
     */
    void deposited(int account, long begunAt);
  }

  private static final class Account {
    private final String id;
    private long number = 1;
    private long begunAt;
    private long sentAt;
    private long dueAt;
    private String owner = "";
    private final Set<String> former = new HashSet<>();
    private final Incarnations incarnations = new Incarnations();
    private boolean moves;
    private long backAt;
    private long takenAt;
    private int nextNode;

    Account(int index) {
      id = "account-" + index;
      nextNode = index;
    }
  }

  private final ActorSystem system;
  private final List<ActorSelection> regions;
  private final long pauseNanos;
  private final Account[] accounts;
  private final ActorRef actor;
  private final Set<String> failed = new HashSet<>();
  private Listener listener = (account, begunAt) -> {};
  private long lost;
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
            .map(node -> system.actorSelection(Addresses.of(system, node) + Accounts.REGION_PATH))
            .toList();
    this.pauseNanos = 1_000_000_000L * accounts / rate;
    this.accounts = new Account[accounts];
    Arrays.setAll(this.accounts, Account::new);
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
          .match(String.class, answer -> load.answered(answer.split(" "), System.nanoTime()))
          .build();
    }
  }

  private synchronized void send(long now) {
    for (Account account : accounts) {
      boolean isDue =
          account.sentAt == 0 ? now - account.dueAt >= 0 : now - account.sentAt >= RETRY_NANOS;
      if (isDue && !stopped) {
        account.begunAt = account.sentAt == 0 ? now : account.begunAt;
        account.sentAt = now;
        account.nextNode = (account.nextNode + 1) % regions.size();
        regions.get(account.nextNode).tell(account.id + " " + account.number, actor);
      }
    }
  }

  /** {@code account number balance owner time incarnation}. */
  private synchronized void answered(String[] words, long now) {
    int index = Integer.parseInt(words[0].substring("account-".length()));
    Account account = accounts[index];
    long answeredAt = Long.parseLong(words[4]);
    concurrent += account.incarnations.overlaps(Long.parseLong(words[5]), answeredAt) ? 1 : 0;
    long number = Long.parseLong(words[1]);
    String owner = words[3];
    if (account.former.contains(owner)) {
      overlaps++;
      delayed += answeredAt - account.takenAt < 0 ? 1 : 0;
      return;
    }
    if (!owner.equals(account.owner) && failed.contains(account.owner)) {
      account.former.add(account.owner);
      account.backAt = now;
      account.takenAt = answeredAt;
    }
    account.owner = owner;
    if (number == account.number) {
      long balance = Long.parseLong(words[2]);
      lost += balance < number ? 1 : 0;
      longestStay = account.moves ? longestStay : Math.max(longestStay, now - account.begunAt);
      listener.deposited(index, account.begunAt);
      account.number = balance + 1;
      account.sentAt = 0;
      // Not in step with the other accounts: they would all send at the same moment.
      account.dueAt = now + (long) (pauseNanos * (0.5 + Math.random()));
    }
  }

  /**
   * That node fails now.
   *
   * @return its actor systems that had accounts
   */
  public synchronized Set<String> mark(String node) {
    longestStay = 0;
    Set<String> failing = new HashSet<>();
    for (Account account : accounts) {
      account.moves = account.owner.startsWith(node + "#");
      account.backAt = 0;
      if (account.moves) {
        failing.add(account.owner);
      }
    }
    failed.addAll(failing);
    return failing;
  }

  /**
   * When each account of the node that failed last was answered for by another one, in the time of
   * {@link System#nanoTime}; 0 for not yet.
   */
  public synchronized long[] backAt() {
    return Arrays.stream(accounts)
        .filter(account -> account.moves)
        .mapToLong(account -> account.backAt)
        .toArray();
  }

  /** How long a deposit took at most, in nanoseconds, into accounts of nodes that did not fail. */
  public synchronized long longestStay() {
    return longestStay;
  }

  /** The nodes that have accounts; empty as long as there are accounts that never answered. */
  public synchronized Set<String> owners() {
    Set<String> owners = new HashSet<>();
    for (Account account : accounts) {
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

  /** Answers that an actor gave after a later one had begun, whether or not its node failed. */
  public synchronized long concurrentAnswers() {
    return concurrent;
  }

  public synchronized void onDeposit(Listener newListener) {
    listener = newListener;
  }

  /** Starts a second actor for the first account, here in the client. The checks must notice it. */
  public void startSecondOwner(AccountStore store) {
    StoreClient client = new StoreClient(store.port());
    String id = accounts[0].id;
    ((ExtendedActorSystem) system)
        .systemActorOf(io.tidemark.bench.accounts.Account.props("second-owner", client), id)
        .tell(id + " 0", actor);
  }

  /** Deposits that were acknowledged. */
  public synchronized long deposits() {
    return Arrays.stream(accounts).mapToLong(account -> account.number - 1).sum();
  }

  /** Ends, and counts the deposits that were acknowledged and are not in the store. */
  public synchronized long stop(AccountStore store) {
    stopped = true;
    system.stop(actor);
    for (Account account : accounts) {
      lost += Math.max(0, account.number - 1 - store.balance(account.id));
    }
    return lost;
  }
}
