package io.tidemark.internal.protocol.replica;

import io.tidemark.common.IsolationLevel;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * The sender of a {@link FetchRequest}, with the fields that only this kind of sender has. A
 * follower copies the whole log and acknowledges what it has stored, whereas a consumer reads only
 * committed records and has no influence on replication.
 */
public sealed interface Fetcher {

  /**
   * A reader of committed records, such as a client or a node that loads state from a log.
   *
   * @param rack the consumer's rack, so that the leader can propose a closer replica (KIP-392);
   *     empty to read from the leader
   * @param zeroCopy whether the response may refer to file ranges ({@link FetchResponse#regions})
   *     instead of containing the records. The receiving broker sets this flag, which is not part
   *     of the wire format
   * @param untilRecord whether the response may exceed its maximum size until it contains a record,
   *     because some Kafka clients hang on batches that compaction has emptied. The broker sets
   *     this flag for Kafka clients, and it is not part of the wire format
   */
  record Consumer(String rack, IsolationLevel isolation, boolean zeroCopy, boolean untilRecord)
      implements Fetcher {

    /** A consumer without a rack, which also reads the records of open and aborted transactions. */
    public static final Consumer DEFAULT = new Consumer("", IsolationLevel.READ_UNCOMMITTED);

    public Consumer(String rack, IsolationLevel isolation) {
      this(rack, isolation, /* zeroCopy= */ false, /* untilRecord= */ false);
    }

    public Consumer withZeroCopy() {
      return new Consumer(rack, isolation, /* zeroCopy= */ true, untilRecord);
    }

    public boolean readsCommitted() {
      return isolation == IsolationLevel.READ_COMMITTED;
    }
  }

  /**
   * A replica that copies the leader's log. Only nodes may fetch as followers.
   *
   * @param replicaId the follower's broker ID
   * @param brokerEpoch the number that the controller assigned to the follower's broker when it
   *     last registered (KIP-903); −1 for a quorum member
   * @param directoryId the ID of the follower's storage directory if it fetches the metadata log
   *     (KIP-853); null otherwise
   * @param ackOffset the follower's durable log end offset, at most the fetch offset
   * @param logStartOffset the follower's log start offset
   * @param highWatermark the high watermark that the follower knows, so that the leader can send a
   *     newer one
   * @param parked whether the follower is idle, and will not fetch again for minutes unless the
   *     leader responds or sends a {@link WakeFollowerRequest}
   * @param hasWaitingConsumers whether consumers read from this follower, so that it needs each new
   *     high watermark sooner
   * @param offsetsOnly whether the follower wants the leader's offsets without any records, to find
   *     out how far behind it is
   */
  record Follower(
      int replicaId,
      long brokerEpoch,
      @Nullable UUID directoryId,
      long ackOffset,
      long logStartOffset,
      long highWatermark,
      boolean parked,
      boolean hasWaitingConsumers,
      boolean offsetsOnly)
      implements Fetcher {

    /**
     * Creates a partition's follower whose log starts at offset 0, and is durable and committed up
     * to the given offset.
     */
    public static Follower caughtUpTo(int replicaId, long brokerEpoch, long offset) {
      return new Follower(
          replicaId,
          brokerEpoch,
          /* directoryId= */ null,
          offset,
          /* logStartOffset= */ 0,
          offset,
          /* parked= */ false,
          /* hasWaitingConsumers= */ false,
          /* offsetsOnly= */ false);
    }
  }
}
