package io.tidemark.machines.internal.core.model;

import io.tidemark.internal.format.FieldReader;
import io.tidemark.internal.format.FieldWriter;
import io.tidemark.internal.protocol.MachineOperation;
import java.nio.ByteBuffer;
import java.util.List;
import org.jspecify.annotations.Nullable;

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
   * @param linkedOffset the offset of the page's newest event or snapshot; −1 if there is none
   * @param endOffset the page has only records below this offset
   */
  public record Cursor(long linkedOffset, long endOffset) {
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
      return endOffset + "_" + linkedOffset;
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

    /**
     * Returns a copy that names the other state machine, which has sent or received the message.
     */
    public Entry withPeer(String peerType, String peerId) {
      return new Entry(timeMs, kind, action, peerType, peerId, type, value);
    }

    public ByteBuffer encode() {
      FieldWriter out =
          new FieldWriter().writeVarlong(timeMs).writeString(kind).writeString(action);
      return out.writeString(otherType)
          .writeString(otherId)
          .writeString(type)
          .writeString(value)
          .toBuffer();
    }

    static Entry read(FieldReader outer) {
      FieldReader in = new FieldReader(outer.readBytes());
      return new Entry(
          in.readVarlong(),
          in.readString(),
          in.readString(),
          in.readString(),
          in.readString(),
          in.readString(),
          in.readString());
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
      FieldWriter out =
          new FieldWriter()
              .writeString(name)
              .writeString(key)
              .writeString(otherType)
              .writeString(otherId);
      out.writeString(type)
          .writeString(value)
          .writeVarlong(progress.sinceMs)
          .writeVarlong(progress.dueMs);
      return out.writeVarlong(progress.attempts)
          .writeString(progress.reason)
          .writeString(progress.trace)
          .toBuffer();
    }

    public static Work read(FieldReader outer) {
      FieldReader in = new FieldReader(outer.readBytes());
      return new Work(
          in.readString(),
          in.readString(),
          in.readString(),
          in.readString(),
          in.readString(),
          in.readString(),
          new Progress(
              in.readVarlong(),
              in.readVarlong(),
              in.readVarlong(),
              in.readString(),
              in.readString()));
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
    /**
     * Returns the progress of work that has neither failed nor a due time, and waits for the given
     * reason.
     */
    public static Progress waiting(String reason) {
      return new Progress(
          /* sinceMs= */ -1, /* dueMs= */ -1, /* attempts= */ 0, reason, /* trace= */ "");
    }
  }

  /**
   * Creates the request to inspect a state machine, with the page of its history that begins at the
   * cursor.
   */
  public static MachineCall request(String machineId, Cursor cursor) {
    Payload position =
        new Payload(
            "",
            new FieldWriter()
                .writeVarlong(cursor.linkedOffset)
                .writeVarlong(cursor.endOffset)
                .toBuffer());
    return new MachineCall(MachineOperation.INSPECT, machineId, "", position);
  }

  public Payload encode() {
    FieldWriter out =
        new FieldWriter().writeString(stateType).writeString(state).writeString(problem);
    out.writeList(work, (unused, it) -> out.writeBytes(it.encode()))
        .writeVarlong(hasMoreWork ? 1 : 0);
    out.writeList(timeline.entries, (unused, it) -> out.writeBytes(it.encode()));
    out.writeVarlong(timeline.hasGaps ? 1 : 0).writeString(timeline.older);
    return new Payload("", out.toBuffer());
  }

  public static MachineView decode(Payload reply) {
    FieldReader in = new FieldReader(reply.bytes());
    return new MachineView(
        in.readString(),
        in.readString(),
        in.readString(),
        in.readList(Work::read),
        in.readVarlong() != 0,
        new Timeline(in.readList(Entry::read), in.readVarlong() != 0, in.readString()));
  }
}
