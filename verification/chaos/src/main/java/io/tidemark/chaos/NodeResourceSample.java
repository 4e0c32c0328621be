package io.tidemark.chaos;

/**
 * One node's heap usage, thread count, open files and disk usage, which the chaos test samples
 * between faults to reveal leaks. Without a leak, the values level off in a long run.
 *
 * @param timeNanos the time of the sample, from {@link System#nanoTime}
 * @param heapBytes the heap in use after a concurrent garbage collection
 * @param openFiles the number of file descriptors, including sockets
 * @param diskBytes the size of all files in the node's data directory
 */
public record NodeResourceSample(
    long timeNanos, int node, long heapBytes, long threads, long openFiles, long diskBytes) {
  /** Measures the current resource usage of a running node. */
  public interface Source {
    NodeResourceSample sample(int node) throws Exception;
  }
}
