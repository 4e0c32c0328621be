package io.tidemark.client.internal.producer;

import io.tidemark.client.internal.core.producer.BufferCharge;
import io.tidemark.client.internal.core.producer.OutgoingRecord;
import io.tidemark.client.internal.core.producer.Partitioner;
import io.tidemark.client.internal.producer.ProducerMemoryLimiter.Account;
import io.tidemark.internal.protocol.metadata.PartitionState;
import java.util.Arrays;
import java.util.List;

/**
 * Tells which destination within a topic a record's buffer memory counts against, so that one
 * partition without a leader does not use up the share of the topic's other partitions. The
 * application's threads need this before the producer's actor has chosen the record's partition.
 * This class is thread-safe, except that only the topic's actor may update the partitions.
 *
 * <p>Each destination has two accounts. The one at the even index is for the records that arrive
 * while the destination has no known leader, and the next one is for all others.
 */
public final class TopicBufferAccounts {
  /** The destination of records for a partition that the topic does not have. */
  private static final int MISSING_PARTITION = 0;

  /** The destination of records that may go to any partition, or whose topic is not found yet. */
  private static final int ANY_PARTITION = 1;

  private static final int FIRST_PARTITION = 2;

  private final ProducerMemoryLimiter memory;

  /** Never shrinks, because records may still be charged to the partitions of a deleted topic. */
  private volatile Account[] accounts = new Account[0];

  private volatile int partitionCount;

  public TopicBufferAccounts(ProducerMemoryLimiter memory) {
    this.memory = memory;
    addAccountsFor(0);
  }

  /** Takes the topic's current partitions, of which a missing topic has none. */
  public void updatePartitions(List<PartitionState> partitions) {
    addAccountsFor(partitions.size());
    boolean hasAnyLeader = false;
    for (int i = 0; i < partitions.size(); i++) {
      boolean hasLeader = partitions.get(i).leader() != PartitionState.NO_LEADER;
      accounts[2 * (FIRST_PARTITION + i)].setHasLeader(hasLeader);
      hasAnyLeader |= hasLeader;
    }
    partitionCount = partitions.size();
    accounts[2 * ANY_PARTITION].setHasLeader(hasAnyLeader);
  }

  private void addAccountsFor(int partitions) {
    int existing = accounts.length;
    int needed = 2 * (FIRST_PARTITION + partitions);
    if (existing < needed) {
      Account[] grown = Arrays.copyOf(accounts, needed);
      for (int i = existing; i < needed; i++) {
        grown[i] = memory.newAccount(/* hasLeader= */ i % 2 == 1);
      }
      accounts = grown;
    }
  }

  /** Returns the account of the record's destination, and notes it in the record. */
  public Account assignAccount(OutgoingRecord record) {
    int leaderlessIndex = 2 * destinationOf(record);
    int index = accounts[leaderlessIndex].hasLeader() ? leaderlessIndex + 1 : leaderlessIndex;
    record.setBufferAccount(index);
    return accounts[index];
  }

  private int destinationOf(OutgoingRecord record) {
    int count = partitionCount;
    if (count == 0) {
      return ANY_PARTITION;
    }
    int partition = Partitioner.requiredPartitionOf(record, count);
    if (partition >= count) {
      return MISSING_PARTITION;
    }
    return partition < 0 ? ANY_PARTITION : FIRST_PARTITION + partition;
  }

  /** Credits the accounts of records that have a result. Release the records' memory afterwards. */
  public void credit(List<BufferCharge> charges) {
    charges.forEach(charge -> accounts[charge.account()].credit(charge.bytes()));
  }
}
