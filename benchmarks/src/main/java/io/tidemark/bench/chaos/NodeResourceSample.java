package io.tidemark.bench.chaos;

/**
 * A node's resources between two episodes. In a long run without a leak, they level off.
 *
 * @param at the time of {@link System#nanoTime}
 * @param heapBytes after a garbage collection
 * @param openFiles with sockets
 */
public record NodeResourceSample(long at, int node, long heapBytes, long threads, long openFiles) {
  /** Asks a running node. */
  public interface Source {
    NodeResourceSample of(int node) throws Exception;
  }
}
