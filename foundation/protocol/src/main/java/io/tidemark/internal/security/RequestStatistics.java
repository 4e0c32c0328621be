package io.tidemark.internal.security;

import io.tidemark.internal.metrics.LatencyHistogram;

/**
 * The requests of one kind that a broker has completed since it started.
 *
 * @param request name of the type, such as {@code Produce} or {@code Group.Heartbeat}; fetches from
 *     followers are {@code FetchFollower}
 * @param errors number of responses with an error
 * @param bytes the total size of the records in these requests or their responses
 * @param times the latencies from a request's arrival to its response, including any wait for new
 *     records or for replication
 */
public record RequestStatistics(String request, long errors, long bytes, LatencyHistogram times) {
  public long responseCount() {
    return times.count();
  }
}
