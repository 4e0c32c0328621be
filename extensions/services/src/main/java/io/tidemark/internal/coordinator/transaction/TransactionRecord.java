package io.tidemark.internal.coordinator.transaction;

import com.fasterxml.jackson.annotation.JsonSubTypes;
import com.fasterxml.jackson.annotation.JsonTypeInfo;
import io.tidemark.internal.coordinator.CoordinatorRecord;
import io.tidemark.internal.protocol.PartitionId;
import io.tidemark.internal.protocol.TransactionState;
import io.tidemark.internal.protocol.TransactionalProducer;
import io.tidemark.internal.protocol.codec.CborCodec;
import java.util.List;
import java.util.Map;
import java.util.UUID;

/**
 * A record that the transaction coordinator writes to its internal topic, so that its successor can
 * rebuild the state of Kafka-style transactions after a failover. A record about a transactional ID
 * either contains the ID's whole state or says that the ID has expired, so it replaces all earlier
 * records about that ID.
 */
@JsonTypeInfo(use = JsonTypeInfo.Id.NAME)
@JsonSubTypes({
  @JsonSubTypes.Type(value = TransactionRecord.Confirmed.class, name = "confirmed"),
  @JsonSubTypes.Type(value = TransactionRecord.Changed.class, name = "changed"),
  @JsonSubTypes.Type(value = TransactionRecord.Expired.class, name = "expired")
})
public sealed interface TransactionRecord extends CoordinatorRecord {
  CborCodec<TransactionRecord> CODEC =
      new CborCodec<>("transaction", TransactionRecord.class, Map.of());

  /** An upper estimate for each partition of a transaction. */
  int PARTITION_BYTES = 48;

  @Override
  default int estimatedBytes() {
    return 1_024;
  }

  /**
   * A record that changes no state. Committing it proves that the coordinator has not been
   * replaced.
   */
  record Confirmed(int epoch) implements TransactionRecord {}

  /** The whole state of a transactional ID; {@code TransactionMetadata} explains the fields. */
  record Changed(
      int epoch,
      String id,
      Owner owner,
      Identity current,
      Identity last,
      Identity marker,
      boolean legacy,
      long number,
      TransactionState state,
      List<PartitionId> partitions,
      long startedMs,
      long updatedMs)
      implements TransactionRecord {
    @Override
    public int estimatedBytes() {
      return 420 + 3 * (id.length() + owner.name().length()) + PARTITION_BYTES * partitions.size();
    }
  }

  record Expired(int epoch, String id) implements TransactionRecord {}

  /** A producer ID with an epoch. */
  record Identity(long producerId, short epoch) {
    static final Identity NONE = new Identity(-1, (short) -1);

    static Identity of(TransactionalProducer producer) {
      return new Identity(producer.producerId(), producer.epoch());
    }

    Identity withNextEpoch() {
      return new Identity(producerId, (short) (epoch + 1));
    }
  }

  /**
   * The producer that most recently took over the transactional ID.
   *
   * @param sinceMs when it took over, in ms since 1970
   * @param timeoutMs how long its transactions may stay open
   */
  record Owner(UUID instance, String name, long sinceMs, int timeoutMs) {}
}
