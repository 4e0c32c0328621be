package io.tidemark.internal.security;

import io.tidemark.internal.metrics.LatencyHistogram;

/**
 * The requests of one kind that a broker has answered since it started.
 *
 * @param request name of the type, such as {@code Produce} or {@code Group.Heartbeat}; fetches from
 *     followers are {@code FetchFollower}
 * @param errors number of answers with an error
 * @param bytes of the records in them or in their answers
 * @param times from the entrance to the answer, with waits for records and replicas
 */
public record RequestStatistics(String request, long errors, long bytes, LatencyHistogram times) {
  public long answered() {
    return times.count();
  }
}
