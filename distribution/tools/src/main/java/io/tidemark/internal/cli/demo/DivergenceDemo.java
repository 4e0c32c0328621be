package io.tidemark.internal.cli.demo;

import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.tidemark.client.ReplicaDescription;
import io.tidemark.common.PartitionDescription;
import io.tidemark.internal.cli.console.ReplicaLogDrawing;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Implements {@code tidemark demo --diverge}, which shows how replicas truncate uncommitted records
 * after a leader crash. {@link DivergenceTimeline} takes a cluster through a fixed series of steps,
 * such as killing the leader. This class draws the three replicas' logs after each step, and
 * finally prints whether they are identical and whether any acknowledged or consumed record was
 * lost.
 */
final class DivergenceDemo {
  private final DemoEnvironment environment;
  private final DivergenceTimeline timeline;
  private final boolean watch;
  private final boolean json;
  private final ObjectMapper mapper = new ObjectMapper();
  private final ArrayNode steps = mapper.createArrayNode();
  private final Map<Integer, ReplicaLogDrawing.Log> logs = new TreeMap<>();

  /**
   * Slows the demo down for {@code --watch}. It is null without that option, and before the first
   * step.
   */
  private @Nullable DemoWatchMode watchMode;

  DivergenceDemo(DemoEnvironment environment, Class<?> mainClass, boolean watch, boolean json)
      throws IOException {
    this.environment = environment;
    this.timeline = new DivergenceTimeline(environment, mainClass);
    this.watch = watch;
    this.json = json;
  }

  /** Runs the demo, prints its result, and returns whether all checks have passed. */
  boolean run() throws Exception {
    DivergenceResult result = timeline.run(this::showStep);
    if (watchMode != null) {
      watchMode.pauseBeforeShutdown();
    }
    System.out.println("Replicas identical: " + (result.replicasIdentical() ? "yes" : "NO"));
    System.out.println("Acknowledged records lost: " + result.lost() + " of " + result.acked());
    System.out.println("Truncated records that the consumer saw: " + result.truncatedButConsumed());
    System.out.println(result.ok() ? "OK" : "FAILED");
    if (json) {
      ObjectNode summary = mapper.valueToTree(result);
      summary.set("steps", steps);
      System.out.println(summary);
    }
    if (!result.ok()) {
      environment.keepConsoleOutput();
    }
    return result.ok();
  }

  /** Prints a completed step with a drawing of the logs, and adds it to the JSON summary. */
  private void showStep(
      DivergenceTimeline.Step step, PartitionDescription state, List<ReplicaDescription> replicas)
      throws Exception {
    if (steps.isEmpty()) {
      System.out.println(ReplicaLogDrawing.LEGEND);
      System.out.println();
    }
    ObjectNode entry = steps.addObject().put("step", step.name()).put("text", step.sentence());
    entry.put("leader", state.leader()).put("leaderEpoch", state.leaderEpoch());
    entry.set("isr", mapper.valueToTree(state.isr()));
    entry.set("replicas", mapper.valueToTree(replicas));
    System.out.println(steps.size() + ". " + step.sentence());
    drawLogs(state, replicas);
    System.out.println();
    if (watch) {
      if (watchMode == null) {
        String page = "#partition?topic=" + DivergenceTimeline.TOPIC + "&partition=0";
        watchMode =
            new DemoWatchMode(timeline.nodes().httpAddressOf(2), page, environment.progress());
      }
      watchMode.pauseAfterStep();
    }
  }

  /** Draws the replicas' logs. A killed node is drawn with the log that it last reported. */
  private void drawLogs(PartitionDescription state, List<ReplicaDescription> replicas) {
    logs.replaceAll(
        (node, last) ->
            new ReplicaLogDrawing.Log(
                node,
                "killed",
                last.startOffset(),
                last.highWatermark(),
                last.endOffset(),
                last.epochs()));
    replicas.forEach(it -> logs.put(it.brokerId(), ReplicaLogDrawing.Log.of(it, state)));
    ReplicaLogDrawing.draw(List.copyOf(logs.values()))
        .forEach(line -> System.out.println("   " + line));
    System.out.println("   leader epoch " + state.leaderEpoch() + ", ISR " + state.isr());
  }
}
