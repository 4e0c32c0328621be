package io.tidemark.internal.protocol;

import io.tidemark.common.Acl.Operation;

/**
 * The transactional ID, producer ID and epoch with which a producer identifies itself in a
 * transaction. Brokers use the epoch to fence earlier instances of the producer.
 *
 * @param legacy whether it is a Kafka client from before KIP-890. Such a client adds its partitions
 *     itself, and keeps its epoch after a transaction
 * @param connection for a legacy producer and for any Kafka producer that initializes itself, the
 *     number that the node's Kafka port gave to the connection on which this request arrived (see
 *     {@link ProducerConnections}). Otherwise 0
 */
public record TransactionalProducer(
    String transactionalId, long producerId, short epoch, boolean legacy, long connection) {
  /** Maximum length of a transactional id. */
  public static final int MAX_ID_LENGTH = 249;

  /**
   * Validates the transactional ID.
   *
   * @throws IllegalArgumentException when the id is empty or too long
   */
  public TransactionalProducer {
    if (transactionalId.isEmpty() || transactionalId.length() > MAX_ID_LENGTH) {
      throw new IllegalArgumentException(
          "the transactional id has %s characters; allowed: 1 to %s"
              .formatted(transactionalId.length(), MAX_ID_LENGTH));
    }
  }

  /** Creates a producer that is not tied to a connection. */
  public TransactionalProducer(
      String transactionalId, long producerId, short epoch, boolean legacy) {
    this(transactionalId, producerId, epoch, legacy, /* connection= */ 0);
  }

  /** Returns this producer as the sender of a request on a connection to the Kafka port. */
  public TransactionalProducer onConnection(long number) {
    return legacy
        ? new TransactionalProducer(transactionalId, producerId, epoch, legacy, number)
        : this;
  }

  /** Returns the permission on the transactional ID that each of the producer's writes requires. */
  public RequiredPermission requiredPermission() {
    return RequiredPermission.transactionalId(Operation.WRITE, transactionalId);
  }
}
