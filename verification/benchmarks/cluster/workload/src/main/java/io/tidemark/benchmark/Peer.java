package io.tidemark.benchmark;

import java.util.function.Consumer;

/**
 * The client of a system with which Tidemark is compared. Kafka, SOFAJRaft and etcd each implement
 * this interface, so that the same load generator can benchmark all of them.
 */
public interface Peer extends AutoCloseable {
  /** Starts a cluster on the nodes' processes, and returns when every partition has a leader. */
  interface Starter {
    Peer start(Plan plan, Nodes nodes) throws Exception;
  }

  /**
   * Sends one record, command or query to a partition or Raft group. It may wait while too many are
   * in flight.
   *
   * @param done is given null when the request is acknowledged, or the failure
   */
  void send(int partition, Consumer<Throwable> done) throws Exception;

  /**
   * Reads all records from the first to the last, again and again, until the thread is interrupted.
   *
   * @param records in the cluster
   * @param read runs for each record
   */
  default void read(long records, Runnable read) throws Exception {
    throw new UnsupportedOperationException("no consumer for this contestant");
  }

  /** Is told the partition and offset of each record that a consumer receives. */
  interface RecordListener {
    void received(int partition, long offset);
  }

  /** Follows all partitions from their first records, until the thread is interrupted. */
  default void follow(RecordListener listener) {
    throw new UnsupportedOperationException("no consumer for this contestant");
  }

  /**
   * Replaces the topic with an empty one, and applies the current plan to it and to the producer.
   */
  default void replaceTopic(Nodes nodes) throws Exception {
    throw new UnsupportedOperationException("no topics in this contestant");
  }

  /** How many records the cluster has, asked of the partitions' leaders. */
  long stored() throws Exception;

  /** Closes the client. {@link Nodes} stops the servers. */
  @Override
  void close();
}
