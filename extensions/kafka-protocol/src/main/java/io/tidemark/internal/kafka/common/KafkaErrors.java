package io.tidemark.internal.kafka.common;

import io.tidemark.common.ErrorCode;
import org.apache.kafka.common.errors.RetriableException;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.AbstractRequest;

/**
 * Translates Tidemark's errors for Kafka's clients. Most codes are the same in both systems, but a
 * Kafka client expects only certain codes from each API and version, and treats others as fatal.
 * For example, a Java producer up to 3.3.1 fails for good if InitProducerId reports a timeout.
 *
 * <p>Invariant: a temporary failure becomes a code after which a client that uses this version of
 * the API retries. Where Kafka's broker replaces a code, the replacement here is the same.
 */
public final class KafkaErrors {
  private KafkaErrors() {}

  /** Returns the code to put into the response to this request. */
  public static short codeOf(ErrorCode error, AbstractRequest request) {
    return translate(error, request.apiKey(), request.version()).code();
  }

  /** Returns the error to report in this version of an API. */
  public static Errors translate(ErrorCode error, ApiKeys api, short version) {
    if (error == ErrorCode.NONE) {
      return Errors.NONE;
    }
    Errors closest = closestTo(error);
    return switch (api) {
      case PRODUCE -> forProduce(closest, version);
      case FETCH -> forFetch(closest, version);
      case LIST_OFFSETS -> forOffsetLookup(closest, /* knowsOffsetNotAvailable= */ version >= 5);
      case OFFSET_FOR_LEADER_EPOCH ->
          forOffsetLookup(closest, /* knowsOffsetNotAvailable= */ false);
      case DELETE_RECORDS, DESCRIBE_PRODUCERS, WRITE_TXN_MARKERS -> withoutTopicId(closest);
      case JOIN_GROUP,
          LEAVE_GROUP,
          CONSUMER_GROUP_HEARTBEAT,
          OFFSET_FETCH,
          OFFSET_DELETE,
          DELETE_GROUPS,
          DESCRIBE_GROUPS,
          CONSUMER_GROUP_DESCRIBE,
          DESCRIBE_TRANSACTIONS ->
          forCoordinator(closest);
      // Clients do not expect a loading coordinator once they have joined the group.
      case SYNC_GROUP -> whenLoading(forCoordinator(closest), Errors.REBALANCE_IN_PROGRESS);
      case HEARTBEAT -> whenLoading(forCoordinator(closest), Errors.NONE);
      case OFFSET_COMMIT -> forOffsetCommit(closest);
      case TXN_OFFSET_COMMIT -> forTxnOffsetCommit(closest, version);
      case INIT_PRODUCER_ID -> forInitProducerId(closest, version);
      case ADD_PARTITIONS_TO_TXN ->
          forTransaction(closest, /* knowsFenced= */ version >= 2, /* knowsAbortable= */ false);
      case ADD_OFFSETS_TO_TXN, END_TXN ->
          forTransaction(
              closest, /* knowsFenced= */ version >= 2, /* knowsAbortable= */ version >= 4);
      default -> closest;
    };
  }

  /**
   * Returns Kafka's error with the same meaning. That suffices for requests to the controller,
   * whose errors an admin client passes on to its caller.
   */
  public static Errors closestTo(ErrorCode error) {
    // A code that Kafka does not define becomes UNKNOWN_SERVER_ERROR.
    Errors sameCode = Errors.forCode(error.code());
    return switch (error) {
      case DISK_FULL -> Errors.KAFKA_STORAGE_ERROR;
      case MEMORY_FULL -> Errors.POLICY_VIOLATION;
      case RESTORING, OVERLOADED, SNAPSHOT_NOT_FOUND -> Errors.REQUEST_TIMED_OUT;
      default ->
          error.isRetriable() && !isTemporary(sameCode) ? Errors.REQUEST_TIMED_OUT : sameCode;
    };
  }

  private static boolean isTemporary(Errors error) {
    // Kafka lets a producer resend a corrupt batch, but damaged data does not heal by itself.
    return error.exception() instanceof RetriableException && error != Errors.CORRUPT_MESSAGE;
  }

  private static Errors forProduce(Errors error, short version) {
    return switch (error) {
      case KAFKA_STORAGE_ERROR -> version >= 4 ? error : Errors.NOT_LEADER_OR_FOLLOWER;
      case UNKNOWN_TOPIC_ID -> version >= 13 ? error : Errors.UNKNOWN_TOPIC_OR_PARTITION;
      // The leader could not check the transaction with its coordinator.
      case NOT_COORDINATOR, COORDINATOR_LOAD_IN_PROGRESS -> Errors.NOT_ENOUGH_REPLICAS;
      case CONCURRENT_TRANSACTIONS -> version >= 12 ? error : Errors.NOT_ENOUGH_REPLICAS;
      default -> forTransactionalWrite(error, /* knowsAbortable= */ version >= 11);
    };
  }

  /** A Java consumer throws from {@code poll} at any other temporary error, even at a timeout. */
  private static Errors forFetch(Errors error, short version) {
    return switch (error) {
      case UNKNOWN_TOPIC_OR_PARTITION, FENCED_LEADER_EPOCH, UNKNOWN_LEADER_EPOCH -> error;
      case UNKNOWN_TOPIC_ID -> version >= 13 ? error : Errors.UNKNOWN_TOPIC_OR_PARTITION;
      case KAFKA_STORAGE_ERROR -> version >= 6 ? error : Errors.NOT_LEADER_OR_FOLLOWER;
      case OFFSET_NOT_AVAILABLE -> version >= 11 ? error : Errors.NOT_LEADER_OR_FOLLOWER;
      default -> isTemporary(error) ? Errors.NOT_LEADER_OR_FOLLOWER : error;
    };
  }

  private static Errors forOffsetLookup(Errors error, boolean knowsOffsetNotAvailable) {
    return switch (error) {
      case NOT_LEADER_OR_FOLLOWER, FENCED_LEADER_EPOCH, UNKNOWN_LEADER_EPOCH, KAFKA_STORAGE_ERROR ->
          error;
      case UNKNOWN_TOPIC_OR_PARTITION, UNKNOWN_TOPIC_ID -> Errors.UNKNOWN_TOPIC_OR_PARTITION;
      case OFFSET_NOT_AVAILABLE -> knowsOffsetNotAvailable ? error : Errors.LEADER_NOT_AVAILABLE;
      default -> isTemporary(error) ? Errors.LEADER_NOT_AVAILABLE : error;
    };
  }

  private static Errors withoutTopicId(Errors error) {
    return error == Errors.UNKNOWN_TOPIC_ID ? Errors.UNKNOWN_TOPIC_OR_PARTITION : error;
  }

  /** Makes the client either look up the coordinator again, or retry at the same coordinator. */
  private static Errors forCoordinator(Errors error) {
    return switch (error) {
      case NOT_COORDINATOR, NOT_LEADER_OR_FOLLOWER, KAFKA_STORAGE_ERROR -> Errors.NOT_COORDINATOR;
      default -> isTemporary(error) ? Errors.COORDINATOR_LOAD_IN_PROGRESS : error;
    };
  }

  private static Errors whenLoading(Errors error, Errors replacement) {
    return error == Errors.COORDINATOR_LOAD_IN_PROGRESS ? replacement : error;
  }

  private static Errors forOffsetCommit(Errors error) {
    return withoutTopicId(error) == Errors.UNKNOWN_TOPIC_OR_PARTITION
        ? Errors.UNKNOWN_TOPIC_OR_PARTITION
        : forCoordinator(error);
  }

  private static Errors forTxnOffsetCommit(Errors error, short version) {
    if (error == Errors.CONCURRENT_TRANSACTIONS && version >= 5) {
      return error;
    }
    Errors translated =
        forTransactionalWrite(forOffsetCommit(error), /* knowsAbortable= */ version >= 4);
    return version >= 2 ? translated : whenLoading(translated, Errors.COORDINATOR_NOT_AVAILABLE);
  }

  private static Errors forInitProducerId(Errors error, short version) {
    // A producer without a transactional ID has no coordinator that it could look up.
    if (error == Errors.KAFKA_STORAGE_ERROR || error == Errors.NOT_LEADER_OR_FOLLOWER) {
      return Errors.COORDINATOR_LOAD_IN_PROGRESS;
    }
    return forTransaction(
        error, /* knowsFenced= */ version >= 4, /* knowsAbortable= */ version >= 5);
  }

  /** PRODUCER_FENCED came with KIP-588, and TRANSACTION_ABORTABLE with KIP-890. */
  private static Errors forTransaction(Errors error, boolean knowsFenced, boolean knowsAbortable) {
    return switch (error) {
      case CONCURRENT_TRANSACTIONS -> error;
      case PRODUCER_FENCED -> knowsFenced ? error : Errors.INVALID_PRODUCER_EPOCH;
      case TRANSACTION_ABORTABLE -> knowsAbortable ? error : Errors.INVALID_TXN_STATE;
      default -> forCoordinator(error);
    };
  }

  /** A rejected write of records or offsets leaves it to the coordinator to fence the producer. */
  private static Errors forTransactionalWrite(Errors error, boolean knowsAbortable) {
    return switch (error) {
      case PRODUCER_FENCED -> Errors.INVALID_PRODUCER_EPOCH;
      case INVALID_TXN_STATE, TRANSACTION_ABORTABLE ->
          knowsAbortable ? Errors.TRANSACTION_ABORTABLE : Errors.INVALID_TXN_STATE;
      default -> error;
    };
  }
}
