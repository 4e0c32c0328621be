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

  /** Records in one request of {@link #send}. */
  int recordsInRequest();

  /**
   * Sends a request to a partition; waits while too many are in flight.
   *
   * @param request values of records, one after the other; the same array each time
   * @param done is given null when the request is acknowledged by a majority, or the failure
   */
  void send(int partition, byte[] request, Consumer<Throwable> done) throws Exception;

  /**
   * Reads all records from the first to the last, again and again, until the thread is interrupted.
   *
   * @param records in the cluster
   * @param read runs for each record
   */
  default void read(long records, Runnable read) throws Exception {
    throw new UnsupportedOperationException("no consumer for this contestant");
  }

  /** Waits until all replicas are in sync again, and the preferred ones lead. */
  default void awaitRestart(Nodes nodes) throws Exception {
    throw new UnsupportedOperationException("no restart for this contestant");
  }

  /** Frees disk space between two runs on the same cluster, if the system supports that. */
  default void deleteRecords(Nodes nodes) throws Exception {}

  /** How many records the cluster has, asked of the partitions' leaders. */
  long stored() throws Exception;

  /** Closes the client. {@link Nodes} stops the servers. */
  @Override
  void close();
}
