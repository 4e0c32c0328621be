package io.tidemark.machine.internal.core.model;

import io.tidemark.internal.protocol.MachineOperation;
import io.tidemark.internal.stream.FieldReader;
import io.tidemark.internal.stream.FieldWriter;
import java.nio.ByteBuffer;
import java.util.List;

/**
 * One machine as an operator sees it (E15). A text that does not apply is empty.
 *
 * @param problem why the state is not shown
 * @param work the parked work first
 * @param events the newest first
 * @param older the offset at which the next page of events begins; −1 at the end
 */
public record MachineView(
    String stateType,
    String state,
    String problem,
    List<Work> work,
    boolean hasMoreWork,
    List<Event> events,
    long older) {

  /** Each part has a length, so a later release can add fields. */
  public interface Part {
    ByteBuffer encode();
  }

  /**
   * @param number from 1
   */
  public record Event(long number, long timeMs, String type, String value) implements Part {
    @Override
    public ByteBuffer encode() {
      return new FieldWriter().number(number).number(timeMs).text(type).text(value).toBuffer();
    }

    static Event read(FieldReader all) {
      FieldReader in = new FieldReader(all.bytes());
      return new Event(in.number(), in.number(), in.text(), in.text());
    }
  }

  /**
   * @param name such as "timer 'deadline'", or "message to" before the other machine
   * @param key names it in a retry or a discard
   * @param type the stored name of its command or request
   */
  public record Work(
      String name,
      String key,
      String otherType,
      String otherId,
      String type,
      String value,
      Progress progress)
      implements Part {
    @Override
    public ByteBuffer encode() {
      FieldWriter out = new FieldWriter().text(name).text(key).text(otherType).text(otherId);
      out.text(type).text(value).number(progress.sinceMs).number(progress.dueMs);
      return out.number(progress.attempts).text(progress.reason).text(progress.trace).toBuffer();
    }

    static Work read(FieldReader all) {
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
   * @param sinceMs when the work was stored, in ms since the epoch; −1 if that is unknown
   * @param dueMs when it runs next; −1 unless it waits for a time
   * @param attempts that have failed on this leader; work with any is parked
   * @param reason why it has failed, or waits
   */
  public record Progress(long sinceMs, long dueMs, long attempts, String reason, String trace) {}

  /**
   * @param from {@link #older} of the page before; −1 for the newest events
   */
  public static MachineCall request(String id, long from) {
    Payload position = new Payload("", new FieldWriter().number(from).toBuffer());
    return new MachineCall(MachineOperation.INSPECT, id, "", position);
  }

  public Payload encode() {
    FieldWriter out = new FieldWriter().text(stateType).text(state).text(problem);
    out.list(work, (same, it) -> out.bytes(it.encode())).number(hasMoreWork ? 1 : 0);
    out.list(events, (same, it) -> out.bytes(it.encode())).number(older);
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
        in.list(Event::read),
        in.number());
  }
}
