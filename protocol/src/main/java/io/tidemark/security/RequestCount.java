package io.tidemark.security;

import io.tidemark.metrics.Latencies;

/**
 * The requests of one kind that a broker has answered since it started.
 *
 * @param request name of the type, such as {@code Produce} or {@code Group.Heartbeat}; fetches from
 *     followers are {@code FetchFollower}
 * @param errors number of answers with an error
 * @param bytes of the records in them or in their answers
 * @param times from the entrance to the answer, with waits for records and replicas
 */
public record RequestCount(String request, long errors, long bytes, Latencies times) {
  public long answered() {
    return times.count();
  }
}
