package io.tidemark.simulation.engine;

import io.tidemark.simulation.engine.VirtualTimeScheduler.Event;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.function.Consumer;

/**
 * Records the events of a simulation. It keeps the last 40 for the report of a failure, and can
 * print every event during a replay. It also hashes all events, so that comparing two hashes shows
 * whether a seed ran the same way twice.
 */
public final class EventTrace {
  private static final int KEPT = 40;
  private static final int MAX_LINE = 400;

  private final Event[] events = new Event[KEPT];
  private final Consumer<String> live;
  private long steps;
  private long hash;

  /**
   * Creates an empty trace.
   *
   * @param live receives a line of text for each event; may be null
   */
  public EventTrace(Consumer<String> live) {
    this.live = live;
  }

  public void add(Event event) {
    events[(int) (steps % KEPT)] = event;
    steps++;
    mix(event.timeNanos());
    mix(event.order() << 16 | (long) event.kind().ordinal() << 8 | event.node());
    if (live != null) {
      live.accept(line(steps, event));
    }
  }

  /** Adds a value to the hash, so that runs with the same events but different results differ. */
  public void mix(long value) {
    hash = SeededRandom.mix(hash * 31 + value);
  }

  public void note(String line) {
    if (live != null) {
      live.accept("          " + line);
    }
  }

  public boolean isLive() {
    return live != null;
  }

  public long steps() {
    return steps;
  }

  public long hash() {
    return hash;
  }

  public List<String> last() {
    List<String> lines = new ArrayList<>();
    for (long step = Math.max(0, steps - KEPT); step < steps; step++) {
      lines.add(line(step + 1, events[(int) (step % KEPT)]));
    }
    return lines;
  }

  private static String line(long step, Event event) {
    String text =
        String.format(
            Locale.ROOT,
            "%6d %12.3f ms %-8s %s %s",
            step,
            event.timeNanos() / 1e6,
            event.kind(),
            event.node() == 0 ? "      " : "node " + event.node(),
            event.description());
    return text.length() <= MAX_LINE ? text : text.substring(0, MAX_LINE) + "…";
  }
}
