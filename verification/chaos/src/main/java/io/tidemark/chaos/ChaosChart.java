package io.tidemark.chaos;

import io.tidemark.chaos.workload.OperationTimeline;
import java.util.List;
import java.util.Locale;
import java.util.function.ToDoubleFunction;

/**
 * Draws the SVG timeline of a chaos test, so that latency spikes and resource leaks can be matched
 * to injected faults. It plots each workload's latency and each node's heap, threads, open files
 * and disk usage, and shades the periods in which a fault was active.
 */
public final class ChaosChart {
  private static final int LEFT_MARGIN = 70;
  private static final int RIGHT_MARGIN = 110;
  private static final int TOP_MARGIN = 190;
  private static final int PANEL_HEIGHT = 100;
  private static final int PANEL_PITCH = PANEL_HEIGHT + 32;
  private static final List<String> LATENCY_LABELS =
      List.of("1 ms", "10 ms", "0.1 s", "1 s", "10 s", "100 s");
  private static final List<String> NODE_COLORS = List.of("#0072b2", "#d55e00", "#009e73");
  private static final List<Integer> TICK_SECONDS = List.of(5, 10, 30, 60, 300, 1_800, 7_200);

  /** A longer run is squeezed into the same width, and names its faults only in tooltips. */
  private static final int MAX_LABELLED_SECONDS = 600;

  private final ChaosRunLog log;
  private final StringBuilder svg = new StringBuilder();
  private final double seconds;
  private final int width;
  private int panelTop = TOP_MARGIN;

  private ChaosChart(ChaosRunLog log) {
    this.log = log;
    this.seconds = Math.max(1, log.secondsAt(log.endNanos));
    this.width = (int) Math.max(1_000, 2.5 * Math.min(seconds, MAX_LABELLED_SECONDS));
  }

  public static String render(ChaosRunLog log, String title) {
    return new ChaosChart(log).draw(title);
  }

  private String draw(String title) {
    int bottom =
        TOP_MARGIN + (log.timelines.size() + 4) * PANEL_PITCH - (PANEL_PITCH - PANEL_HEIGHT);
    appendSvg(
        "<svg xmlns='http://www.w3.org/2000/svg' width='%d' height='%d' font-family='sans-serif'"
            + " font-size='11'><rect width='100%%' height='100%%' fill='white'/>",
        LEFT_MARGIN + width + RIGHT_MARGIN, bottom + 45);
    appendSvg(
        "<text x='%d' y='22' font-size='15' font-weight='bold'>%s</text>", LEFT_MARGIN, title);
    appendSvg(
        "<text x='%d' y='40' fill='#555'>Latency of the operations that began at a time: the longest"
            + " (dark) and the mean (light). Faults are shaded.</text>",
        LEFT_MARGIN);
    log.faultPeriods.forEach(span -> shadeFault(span, bottom));
    log.timelines.forEach(this::drawLatencies);
    drawResourceUsage("heap after a collection, MiB", it -> it.heapBytes() / (double) (1 << 20));
    drawResourceUsage("threads", NodeResourceSample::threads);
    drawResourceUsage("open files and sockets", NodeResourceSample::openFiles);
    drawResourceUsage("data directory, MiB", it -> it.diskBytes() / (double) (1 << 20));
    drawTimeAxis(bottom);
    return svg.append("</svg>\n").toString();
  }

  /**
   * Shades the period of a fault and labels it. An episode's first fault is labelled at its start
   * and the second at its end, so that the labels do not overlap.
   */
  private void shadeFault(ChaosRunLog.FaultPeriod span, int bottom) {
    String color =
        switch (span.fault().kind().component()) {
          case PROCESS -> "#c0392b";
          case LINK, CLIENTS -> "#7d3c98";
          case DISK -> "#b9770e";
          case DNS, DISPATCHER, CLOCK -> "#117a65";
        };
    double x = xOf(span.startNanos());
    appendSvg(
        "<rect x='%.1f' y='%d' width='%.1f' height='%d' fill='%s' opacity='0.16'><title>%s</title></rect>",
        x,
        TOP_MARGIN - 22,
        xOf(span.endNanos()) - x,
        bottom - TOP_MARGIN + 22,
        color,
        span.fault());
    if (seconds > MAX_LABELLED_SECONDS) {
      return;
    }
    double labelX = span.fault().startMs() == 0 ? x + 6 : Math.max(x + 20, xOf(span.endNanos()));
    appendSvg(
        "<text transform='translate(%.1f %d) rotate(-55)' fill='%s'>%s</text>",
        labelX, TOP_MARGIN - 26, color, span.fault().label());
  }

  private void drawLatencies(String name, OperationTimeline timeline) {
    drawPanel(name, LATENCY_LABELS);
    for (OperationTimeline.Interval it : timeline.intervals()) {
      if (it.startNanos() - log.startNanos >= 0 && it.startNanos() - log.endNanos <= 0) {
        drawDot(xOf(it.startNanos()), yOfLatency(it.sumNanos() / it.count()), "#9ecae1");
        drawDot(xOf(it.startNanos()), yOfLatency(it.maxNanos()), "#08306b");
      }
    }
    panelTop += PANEL_PITCH;
  }

  private double yOfLatency(long nanos) {
    return yOf(Math.log10(nanos / 1e6) / (LATENCY_LABELS.size() - 1));
  }

  private void drawResourceUsage(String name, ToDoubleFunction<NodeResourceSample> value) {
    long axisMax = 20 * (1 + (long) log.resources.stream().mapToDouble(value).max().orElse(0) / 20);
    drawPanel(name, List.of("0", String.valueOf(axisMax / 2), String.valueOf(axisMax)));
    for (int node = 1; node <= NODE_COLORS.size(); node++) {
      String color = NODE_COLORS.get(node - 1);
      appendSvg("<polyline fill='none' stroke='%s' stroke-width='1.5' points='", color);
      for (NodeResourceSample it : log.resources) {
        if (it.node() == node) {
          appendSvg("%.1f,%.1f", xOf(it.timeNanos()), yOf(value.applyAsDouble(it) / axisMax));
        }
      }
      appendSvg(
          "'/><text x='%d' y='%d' fill='%s'>node %d</text>",
          LEFT_MARGIN + width + 8, panelTop + 14 * node, color, node);
    }
    panelTop += PANEL_PITCH;
  }

  private void drawPanel(String name, List<String> axisLabels) {
    appendSvg("<text x='%d' y='%d' font-weight='bold'>%s</text>", LEFT_MARGIN, panelTop - 7, name);
    for (int i = 0; i < axisLabels.size(); i++) {
      double y = yOf(i / (axisLabels.size() - 1.0));
      appendSvg("<path d='M%d %.1fh%d' stroke='#ccc'/>", LEFT_MARGIN, y, width);
      appendSvg(
          "<text x='%d' y='%.1f' text-anchor='end'>%s</text>",
          LEFT_MARGIN - 6, y + 4, axisLabels.get(i));
    }
  }

  private void drawTimeAxis(int bottom) {
    int tickSeconds =
        TICK_SECONDS.stream().filter(it -> it * width / seconds >= 50).findFirst().orElse(86_400);
    for (int second = 0; second <= seconds; second += tickSeconds) {
      double x = LEFT_MARGIN + second * width / seconds;
      appendSvg("<path d='M%.1f %dv5' stroke='black'/>", x, bottom);
      appendSvg("<text x='%.1f' y='%d' text-anchor='middle'>%d s</text>", x, bottom + 18, second);
    }
  }

  private void drawDot(double x, double y, String color) {
    appendSvg("<circle cx='%.1f' cy='%.1f' r='1.3' fill='%s'/>", x, y, color);
  }

  private double xOf(long timeNanos) {
    return LEFT_MARGIN + log.secondsAt(timeNanos) * width / seconds;
  }

  /**
   * Returns the y coordinate at a fraction of the current panel's height, where 0 is the bottom.
   */
  private double yOf(double fraction) {
    return panelTop + PANEL_HEIGHT * (1 - Math.max(0, Math.min(1, fraction)));
  }

  private void appendSvg(String format, Object... values) {
    svg.append(String.format(Locale.ROOT, format, values)).append('\n');
  }
}
