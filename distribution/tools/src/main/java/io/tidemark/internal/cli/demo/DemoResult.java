package io.tidemark.internal.cli.demo;

import com.fasterxml.jackson.annotation.JsonProperty;
import com.fasterxml.jackson.annotation.JsonPropertyOrder;
import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.tidemark.common.PartitionDescription;
import java.io.PrintStream;
import java.util.List;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/**
 * The outcome of {@code tidemark demo}, printed as a table or as JSON: how leadership moved, how
 * long the failover took, and whether records were lost, duplicated or reordered.
 *
 * @param before the partitions' leaders and replicas before a node was killed
 * @param after the same at the end of the demo
 * @param truncated the number of records that replicas truncated to follow a new leader
 * @param neverSent the number of records that were read but never sent
 * @param stall describes which partition waited longest for an acknowledgement, and when
 * @param failure the error of the first record that was not acknowledged, or null
 */
record DemoResult(
    Figures figures,
    List<PartitionDescription> before,
    List<PartitionDescription> after,
    long truncated,
    long neverSent,
    String stall,
    @Nullable String failure) {

  /**
   * The summary that the option --json prints as the last line.
   *
   * @param killedBroker the killed node's ID, −1 if no node was killed, or 0 if all were
   * @param failoverMs the longest time in which a partition had records waiting and acknowledged
   *     none. If a node was killed, only the time after the kill counts
   */
  @JsonPropertyOrder({
    "nodes",
    "partitions",
    "records",
    "acked",
    "read",
    "lost",
    "duplicated",
    "reordered",
    "rejected",
    "killedBroker",
    "failoverMs",
    "isrRestored",
    "replicasIdentical",
    "recordsPerSecond",
    "ok"
  })
  record Figures(
      int nodes,
      int partitions,
      long records,
      long acked,
      long read,
      long lost,
      long duplicated,
      long reordered,
      long rejected,
      int killedBroker,
      long failoverMs,
      boolean isrRestored,
      boolean replicasIdentical,
      long recordsPerSecond,
      boolean ok) {}

  @JsonProperty
  boolean ok() {
    return figures.ok();
  }

  String toJson() {
    try {
      return new ObjectMapper().writeValueAsString(figures);
    } catch (JsonProcessingException e) {
      throw new IllegalStateException("figures have no JSON form", e);
    }
  }

  void print(PrintStream out) {

    out.println();
    out.printf(
        Locale.ROOT,
        "%-10s %-22s %-22s %s%n",
        "partition",
        "leader@epoch before",
        "after",
        "in sync");
    for (int i = 0; i < after.size(); i++) {
      out.printf(
          Locale.ROOT,
          "%-10s %-22s %-22s %s%n",
          i,
          formatLeader(before.get(i)),
          formatLeader(after.get(i)),
          after.get(i).isr());
    }
    out.println();
    out.println("leader@epoch  the node that accepts writes, before the kill and at the end;");
    out.println("              the epoch rises with each change of the leader");
    out.println("in sync       the nodes that have all acknowledged records at the end");
    out.println(
        "stall         a time in which a partition acknowledged none of its waiting records");
    out.println();
    out.printf(
        Locale.ROOT,
        "records     %,d sent, %,d acknowledged, %,d rejected, %,d/s%n",
        figures.records(),
        figures.acked(),
        figures.rejected(),
        figures.recordsPerSecond());
    out.printf(
        Locale.ROOT,
        "read back   %,d; lost %,d, duplicated %,d, reordered %,d, never sent %,d%n",
        figures.read(),
        figures.lost(),
        figures.duplicated(),
        figures.reordered(),
        neverSent);
    String killed = figures.killedBroker() < 0 ? "none" : String.valueOf(figures.killedBroker());
    out.printf(
        Locale.ROOT,
        "killed      %s; longest stall %,d ms (%s); %,d records truncated to follow new leaders%n",
        figures.killedBroker() == 0 ? "all" : killed,
        figures.failoverMs(),
        stall,
        truncated);
    out.printf(
        Locale.ROOT,
        "replicas    %s, in-sync replicas %s%n",
        figures.replicasIdentical() ? "identical" : "DIFFERENT",
        figures.isrRestored() ? "complete" : "NOT COMPLETE");
    if (failure != null) {
      out.println("failed      " + failure);
    }
    out.println(figures.ok() ? "ok" : "NOT OK");
  }

  /** Formats a partition's leader and leader epoch, such as {@code 2@5}. */
  private static String formatLeader(PartitionDescription state) {
    return (state.leader() < 0 ? "none" : state.leader()) + "@" + state.leaderEpoch();
  }
}
