package io.tidemark.chaos;

import io.tidemark.chaos.workload.OperationTimeline;
import java.util.List;
import java.util.Locale;
import java.util.function.ToDoubleFunction;

/**
 * Draws the SVG timeline of a chaos test, so that latency spikes and resource leaks can be matched
 * to injected faults. It plots each workload's latency and each node's heap, threads and open
 * files, and shades the periods in which a fault was active.
 */
public final class ChaosChart {
  private static final int LEFT = 70;
  private static final int RIGHT = 110;
  private static final int TOP = 190;
  private static final int PANEL = 100;
  private static final int STEP = PANEL + 32;
  private static final List<String> DECADES =
      List.of("1 ms", "10 ms", "0.1 s", "1 s", "10 s", "100 s");
  private static final List<String> NODE_COLORS = List.of("#0072b2", "#d55e00", "#009e73");
  private static final List<Integer> TICK_SECONDS = List.of(5, 10, 30, 60, 300, 1_800, 7_200);

  private final ChaosRunLog log;
  private final StringBuilder svg = new StringBuilder();
  private final double seconds;
  private final int width;
  private int top = TOP;

  private ChaosChart(ChaosRunLog log) {
    this.log = log;
    this.seconds = Math.max(1, log.secondsAt(log.end));
    this.width = (int) Math.min(20_000, Math.max(1_000, 2.5 * seconds));
  }

  public static String of(ChaosRunLog log, String title) {
    return new ChaosChart(log).draw(title);
  }

  private String draw(String title) {
    int bottom = TOP + (log.timelines.size() + 3) * STEP - (STEP - PANEL);
    add(
        "<svg xmlns='http://www.w3.org/2000/svg' width='%d' height='%d' font-family='sans-serif'"
            + " font-size='11'><rect width='100%%' height='100%%' fill='white'/>",
        LEFT + width + RIGHT, bottom + 45);
    add("<text x='%d' y='22' font-size='15' font-weight='bold'>%s</text>", LEFT, title);
    add(
        "<text x='%d' y='40' fill='#555'>Latency of the operations that began at a time: the longest"
            + " (dark) and the mean (light). Faults are shaded, and name their node.</text>",
        LEFT);
    log.spans.forEach(span -> shade(span, bottom));
    log.timelines.forEach(this::latencies);
    resources("heap after a collection, MiB", it -> it.heapBytes() / (double) (1 << 20));
    resources("threads", NodeResourceSample::threads);
    resources("open files and sockets", NodeResourceSample::openFiles);
    timeAxis(bottom);
    return svg.append("</svg>\n").toString();
  }

  /** Shades the period of a fault and labels it. An episode's first fault is labelled at its start and the second at its end, so that the labels do not overlap. */
  private void shade(ChaosRunLog.Span span, int bottom) {
    String color =
        switch (span.fault().kind().part()) {
          case PROCESS -> "#c0392b";
          case LINK -> "#7d3c98";
          case DISK -> "#b9770e";
          case DNS, DISPATCHER, CLOCK -> "#117a65";
        };
    double x = xOf(span.start());
    add(
        "<rect x='%.1f' y='%d' width='%.1f' height='%d' fill='%s' opacity='0.16'><title>%s</title></rect>",
        x, TOP - 22, xOf(span.end()) - x, bottom - TOP + 22, color, span.fault());
    double at = span.fault().startMs() == 0 ? x + 6 : Math.max(x + 20, xOf(span.end()));
    add(
        "<text transform='translate(%.1f %d) rotate(-55)' fill='%s'>%s</text>",
        at, TOP - 26, color, span.fault().label());
  }

  private void latencies(String name, OperationTimeline timeline) {
    panel(name, DECADES);
    for (OperationTimeline.Interval it : timeline.intervals()) {
      if (it.start() - log.start >= 0 && it.start() - log.end <= 0) {
        dot(xOf(it.start()), yOfLatency(it.sumNanos() / it.count()), "#9ecae1");
        dot(xOf(it.start()), yOfLatency(it.maxNanos()), "#08306b");
      }
    }
    top += STEP;
  }

  private double yOfLatency(long nanos) {
    return yOf(Math.log10(nanos / 1e6) / (DECADES.size() - 1));
  }

  private void resources(String name, ToDoubleFunction<NodeResourceSample> value) {
    long most = 20 * (1 + (long) log.resources.stream().mapToDouble(value).max().orElse(0) / 20);
    panel(name, List.of("0", String.valueOf(most / 2), String.valueOf(most)));
    for (int node = 1; node <= NODE_COLORS.size(); node++) {
      String color = NODE_COLORS.get(node - 1);
      add("<polyline fill='none' stroke='%s' stroke-width='1.5' points='", color);
      for (NodeResourceSample it : log.resources) {
        if (it.node() == node) {
          add("%.1f,%.1f", xOf(it.at()), yOf(value.applyAsDouble(it) / most));
        }
      }
      add(
          "'/><text x='%d' y='%d' fill='%s'>node %d</text>",
          LEFT + width + 8, top + 14 * node, color, node);
    }
    top += STEP;
  }

  private void panel(String name, List<String> levels) {
    add("<text x='%d' y='%d' font-weight='bold'>%s</text>", LEFT, top - 7, name);
    for (int i = 0; i < levels.size(); i++) {
      double y = yOf(i / (levels.size() - 1.0));
      add("<path d='M%d %.1fh%d' stroke='#ccc'/>", LEFT, y, width);
      add("<text x='%d' y='%.1f' text-anchor='end'>%s</text>", LEFT - 6, y + 4, levels.get(i));
    }
  }

  private void timeAxis(int bottom) {
    int tick =
        TICK_SECONDS.stream().filter(it -> it * width / seconds >= 50).findFirst().orElse(86_400);
    for (int second = 0; second <= seconds; second += tick) {
      double x = LEFT + second * width / seconds;
      add("<path d='M%.1f %dv5' stroke='black'/>", x, bottom);
      add("<text x='%.1f' y='%d' text-anchor='middle'>%d s</text>", x, bottom + 18, second);
    }
  }

  private void dot(double x, double y, String color) {
    add("<circle cx='%.1f' cy='%.1f' r='1.3' fill='%s'/>", x, y, color);
  }

  private double xOf(long time) {
    return LEFT + log.secondsAt(time) * width / seconds;
  }

  /** Returns the y coordinate at a fraction of the current panel's height, where 0 is the bottom. */
  private double yOf(double share) {
    return top + PANEL * (1 - Math.max(0, Math.min(1, share)));
  }

  private void add(String format, Object... values) {
    svg.append(String.format(Locale.ROOT, format, values)).append('\n');
  }
}
