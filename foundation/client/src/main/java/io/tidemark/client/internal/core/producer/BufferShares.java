package io.tidemark.client.internal.core.producer;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * Decides which records get memory in a producer's buffer. Records for a missing topic or a frozen
 * leader stay there until their delivery timeout, and a burst can fill the buffer long before such
 * a fault is known. The rules therefore do not depend on which destinations are stuck.
 *
 * <p>Five eighths of the buffer are a common part, which records get in the order of their arrival.
 * The rest forms three reserves, which are divided by partition, by topic and by leader. A frozen
 * leader's many partitions can use up the first two, but have only one share in the third. In the
 * same way, a topic that is stuck on all leaders has only one share in the second.
 *
 * <p>Invariants: if all stuck records have the same partition, topic or leader, a record with
 * another one finds room, as long as no record exceeds 1/64 of the buffer. And the record that has
 * waited longest gets its memory at the latest when the records before it have released theirs.
 */
public final class BufferShares {
  /**
   * Where a record goes, as far as the producer knows when the record asks for memory.
   *
   * @param leader a broker's ID, or one of the constants. All missing topics and offline partitions
   *     have {@code PartitionState.NO_LEADER}, and thus count as one leader
   */
  public record Destination(String topic, int partition, int leader) {
    /** The partition of a record without a key, or of a topic that is not found. */
    public static final int ANY_PARTITION = -1;

    /** Stands for all partitions that the topic does not have. */
    public static final int MISSING_PARTITION = -2;

    /** The leader of a record without a key whose topic has more than one leader. */
    public static final int SEVERAL_LEADERS = -2;

    /** The leader of a record that cannot wait until its topic has been looked up. */
    public static final int FIRST_LOOKUP = -3;
  }

  /** The result of {@link #admit} for a record that does not get memory. */
  public static final int NO_ROOM = -1;

  /** The account of the records in the common part. */
  public static final int COMMON_ACCOUNT = 0;

  /**
   * The account that lends memory during a topic's first lookup. If the topic is missing, {@link
   * ProducerCore} rejects these records, or else missing topics would keep out every new topic.
   */
  static final int FIRST_LOOKUP_ACCOUNT = 1;

  private record PartitionKey(String topic, int partition) {}

  /** One reserve, with the number of each owner's account. */
  private static final class Reserve {
    final Map<Object, Integer> accountsByOwner = new HashMap<>();
    long usedBytes;
  }

  private static final class Account {
    final Reserve reserve;
    long bytes;

    Account(Reserve reserve) {
      this.reserve = reserve;
    }
  }

  private final long limit;
  private final long reserveSize;

  /** The memory that large records leave free, so that small ones can still use their shares. */
  private final long headroom;

  private final Reserve byPartition = new Reserve();
  private final Reserve byTopic = new Reserve();
  private final Reserve byLeader = new Reserve();

  /** The accounts in the reserves, of which the first has the number 1. */
  private final List<Account> accounts = new ArrayList<>();

  /**
   * Creates the rules for an empty buffer.
   *
   * @param hasReserves false if the whole buffer is common
   */
  public BufferShares(long limit, boolean hasReserves) {
    this.limit = limit;
    this.reserveSize = hasReserves ? limit / 8 : 0;
    this.headroom = reserveSize / 4;
    accountOf(byLeader, Destination.FIRST_LOOKUP);
  }

  /** Returns up to which use of the buffer {@link #admit} accepts any record if none is waiting. */
  public long commonSize() {
    return limit - 3 * reserveSize;
  }

  /**
   * Returns the account from which a record may take its memory, or {@link #NO_ROOM}. Call {@link
   * #charge} if the record takes it.
   *
   * @param usedBytes the memory of all records in the buffer
   * @param awaitedBytes the size of the record that has waited longest, or 0 if no record is before
   *     this one
   */
  public int admit(Destination destination, long bytes, long usedBytes, long awaitedBytes) {
    long free = limit - usedBytes;
    long inReserves = byPartition.usedBytes + byTopic.usedBytes + byLeader.usedBytes;
    boolean leavesHeadroom = bytes <= (usedBytes == 0 ? free : free - headroom);
    if (awaitedBytes == 0) {
      long inCommon = usedBytes - inReserves;
      // A record that is larger than the common part has that part to itself.
      if (leavesHeadroom && (inCommon <= 0 || inCommon + bytes <= commonSize())) {
        return COMMON_ACCOUNT;
      }
    } else if (inReserves + bytes + awaitedBytes > limit - headroom) {
      // The records that overtake a waiting one must not take the memory that it needs.
      return NO_ROOM;
    }
    PartitionKey partition = new PartitionKey(destination.topic(), destination.partition());
    // Without this exception, a record that exceeds every share could not pass a stuck partition.
    boolean mayOverdraw =
        leavesHeadroom
            && byPartition.usedBytes < reserveSize
            && heldBy(byPartition, partition) == 0;
    if (mayOverdraw || isWithinShare(byPartition, partition, bytes, free)) {
      return accountOf(byPartition, partition);
    }
    if (isWithinShare(byTopic, destination.topic(), bytes, free)) {
      return accountOf(byTopic, destination.topic());
    }
    if (isWithinShare(byLeader, destination.leader(), bytes, free)) {
      return accountOf(byLeader, destination.leader());
    }
    return NO_ROOM;
  }

  /**
   * Returns whether an owner may add a record to a reserve. The first owner can take half of the
   * reserve. A share shrinks with the square of the free memory, so that about 1/(2n) is left after
   * n owners. With a proportional share, that rest would shrink exponentially.
   */
  private boolean isWithinShare(Reserve reserve, Object owner, long bytes, long freeInBuffer) {
    double left = Math.min(reserveSize - reserve.usedBytes, freeInBuffer) - bytes;
    return left > 0 && heldBy(reserve, owner) + bytes <= 2 * left * left / reserveSize;
  }

  private long heldBy(Reserve reserve, Object owner) {
    Integer account = reserve.accountsByOwner.get(owner);
    return account == null ? 0 : accounts.get(account - 1).bytes;
  }

  private int accountOf(Reserve reserve, Object owner) {
    return reserve.accountsByOwner.computeIfAbsent(
        owner,
        _ -> {
          accounts.add(new Account(reserve));
          return accounts.size();
        });
  }

  /** Adds a record's size to an account, or subtracts it if {@code bytes} is negative. */
  public void charge(int account, long bytes) {
    if (account != COMMON_ACCOUNT) {
      Account charged = accounts.get(account - 1);
      charged.bytes += bytes;
      charged.reserve.usedBytes += bytes;
    }
  }
}
