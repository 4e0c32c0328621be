package io.tidemark.machine.internal.core.model;

import org.jspecify.annotations.Nullable;
import io.tidemark.internal.format.FieldReader;
import io.tidemark.internal.format.FieldWriter;
import io.tidemark.internal.protocol.MachineOperation;
import java.nio.ByteBuffer;
import java.util.List;

/**
 * What the dashboard and the command line show about one state machine: its state, its pending
 * timers, messages and external calls, and a page of its history (E15). Values are rendered as
 * text, so these tools do not need the application's classes. Strings that do not apply are empty.
 *
 * @param problem why the state cannot be shown, or empty if it is shown
 * @param work the pending timers, messages and external calls, beginning with those that have
 *     failed
 */
public record MachineView(
    String stateType,
    String state,
    String problem,
    List<Work> work,
    boolean hasMoreWork,
    Timeline timeline) {
  /**
   * A page of what has happened to the state machine.
   *
   * @param entries newest first
   * @param hasGaps whether parts of the log were skipped, so that work that started or ended
   *     without an event may be missing
   * @param older the {@link Cursor} of the next page; empty on the last page
   */
  public record Timeline(List<Entry> entries, boolean hasGaps, String older) {}

  /**
   * Where a page of the timeline begins.
   *
   * @param link the offset of the page's newest event or snapshot; −1 if there is none
   * @param before the page has only records below this offset
   */
  public record Cursor(long link, long before) {
    public static final Cursor NEWEST = new Cursor(Long.MAX_VALUE, Long.MAX_VALUE);

    /** Parses the result of {@link #toString}, and returns null for any other text. */
    public static @Nullable Cursor parse(String text) {
      String[] parts = text.split("_", -1);
      return text.matches("\\d{1,18}_-?\\d{1,18}")
          ? new Cursor(Long.parseLong(parts[1]), Long.parseLong(parts[0]))
          : null;
    }

    @Override
    public String toString() {
      return before + "_" + link;
    }
  }

  /**
   * One line of the timeline. Like {@link Work}, it is encoded with its length, so that a later
   * release can add fields.
   *
   * @param kind "event", "message", "call" or "timer"
   * @param action an event's sequence number, or what has happened, such as "'deadline' fired"
   * @param otherType the type of a message's receiver or sender
   */
  public record Entry(
      long timeMs,
      String kind,
      String action,
      String otherType,
      String otherId,
      String type,
      String value) {
    public Entry withValue(String text) {
      return new Entry(timeMs, kind, action, otherType, otherId, type, text);
    }

    /** Returns a copy that names the other state machine, which has sent or received the message. */
    public Entry with(String peerType, String peerId) {
      return new Entry(timeMs, kind, action, peerType, peerId, type, value);
    }

    public ByteBuffer encode() {
      FieldWriter out = new FieldWriter().number(timeMs).text(kind).text(action);
      return out.text(otherType).text(otherId).text(type).text(value).toBuffer();
    }

    static Entry read(FieldReader all) {
      FieldReader in = new FieldReader(all.bytes());
      return new Entry(
          in.number(), in.text(), in.text(), in.text(), in.text(), in.text(), in.text());
    }
  }

  /**
   * A pending timer, message or external call.
   *
   * @param name a label such as "timer 'deadline'", or "message to", which is displayed before the
   *     other state machine's type and ID
   * @param key identifies the item in a request to retry or discard it
   * @param type the stored name of the item's command or request
   */
  public record Work(
      String name,
      String key,
      String otherType,
      String otherId,
      String type,
      String value,
      Progress progress) {
    public ByteBuffer encode() {
      FieldWriter out = new FieldWriter().text(name).text(key).text(otherType).text(otherId);
      out.text(type).text(value).number(progress.sinceMs).number(progress.dueMs);
      return out.number(progress.attempts).text(progress.reason).text(progress.trace).toBuffer();
    }

    public static Work read(FieldReader all) {
      FieldReader in = new FieldReader(all.bytes());
      return new Work(
          in.text(),
          in.text(),
          in.text(),
          in.text(),
          in.text(),
          in.text(),
          new Progress(in.number(), in.number(), in.number(), in.text(), in.text()));
    }
  }

  /**
   * The timing and the failed attempts of a pending timer, message or external call.
   *
   * @param sinceMs when the work was stored, in ms since the epoch; −1 if that is unknown
   * @param dueMs when it runs next; −1 unless it waits for a time
   * @param attempts the number of failed attempts on this leader or, for an external call, on all
   *     leaders
   * @param reason why it has failed, or waits
   */
  public record Progress(long sinceMs, long dueMs, long attempts, String reason, String trace) {
/** Returns the progress of work that has neither failed nor a due time, and waits for the given reason. */
public static Progress waiting(String reason) { return new Progress(/* sinceMs= */ -1, /* dueMs= */ -1, /* attempts= */ 0, reason, /* trace= */ ""); }
}

  /** Creates the request to inspect a state machine, with the page of its history that begins at the cursor. */
  public static MachineCall request(String id, Cursor from) {
    Payload position =
        new Payload("", new FieldWriter().number(from.link).number(from.before).toBuffer());
    return new MachineCall(MachineOperation.INSPECT, id, "", position);
  }

  public Payload encode() {
    FieldWriter out = new FieldWriter().text(stateType).text(state).text(problem);
    out.list(work, (same, it) -> out.bytes(it.encode())).number(hasMoreWork ? 1 : 0);
    out.list(timeline.entries, (same, it) -> out.bytes(it.encode()));
    out.number(timeline.hasGaps ? 1 : 0).text(timeline.older);
    return new Payload("", out.toBuffer());
  }

  public static MachineView decode(Payload reply) {
    FieldReader in = new FieldReader(reply.bytes());
    return new MachineView(
        in.text(),
        in.text(),
        in.text(),
        in.list(Work::read),
        in.number() != 0,
        new Timeline(in.list(Entry::read), in.number() != 0, in.text()));
  }
}
