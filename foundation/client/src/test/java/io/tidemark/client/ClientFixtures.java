package io.tidemark.client;

import io.tidemark.client.internal.core.consumer.ReaderCore;
import io.tidemark.internal.protocol.metadata.PartitionState;
import java.util.List;

/** Partition metadata and readers that several of the client's tests start from. */
public final class ClientFixtures {
  /** A new partition whose only replica is on broker 1, which leads it. */
  public static final PartitionState ONLY_ON_BROKER_1 =
      allInSync(List.of(1), /* leader= */ 1, /* epoch= */ 0);

  private ClientFixtures() {}

  /** Returns a partition with a full ISR, whose leader epoch and partition epoch are equal. */
  public static PartitionState allInSync(List<Integer> replicas, int leader, int epoch) {
    return new PartitionState(
        replicas,
        /* isr= */ replicas,
        /* elr= */ List.of(),
        leader,
        epoch,
        epoch,
        /* recovering= */ false);
  }

  /** Returns a reader of partition 0 that fetches from the current leader. */
  public static ReaderCore readerOfLeader() {
    return new ReaderCore(/* partition= */ 0, /* fixedBrokerId= */ -1, /* rack= */ "");
  }

  /** Returns a reader of partition 0 that fetches only from this broker. */
  public static ReaderCore readerOfBroker(int broker) {
    return new ReaderCore(/* partition= */ 0, broker, /* rack= */ "");
  }
}
