package io.tidemark.testkit;

import java.util.Map;

/**
 * What {@code bin/tidemark status} shows.
 *
 * @param healthy whether any one node may fail, and no problem needs attention
 * @param problems the sentences for each kind of problem, such as {@code NODE_DOWN}
 */
public record ClusterStatus(boolean healthy, String summary, Map<String, String> problems) {
  /** Copies the problems. */
  public ClusterStatus {
    problems = Map.copyOf(problems);
  }
}
