package io.tidemark.machine.core;

import io.tidemark.common.ErrorCode;
import io.tidemark.machine.core.MachineView.Event;
import io.tidemark.machine.core.MachineView.Work;
import io.tidemark.protocol.ReadStreamRequest;
import io.tidemark.protocol.ReadStreamResponse;
import io.tidemark.record.Record;
import io.tidemark.standby.StateHost;
import io.tidemark.stream.FieldReader;
import io.tidemark.stream.StreamLink;
import io.tidemark.stream.StreamWalk;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.function.Consumer;

/**
 * Answers a leader's requests for a {@link MachineView} (E15). Each notes the machine's state and
 * work at one commit, and then reads their records one at a time.
 */
final class Inspections<S> {
  private static final int MAX_RUNNING = 2;
  private static final int MAX_WORK = 100;

  /** Of a page of events. Snapshots count too, because a large one has many records. */
  private static final int MAX_RECORDS = 50;

  private static final int SHOWN_STATE_BYTES = 64 << 10;

  /** A state is serialized as a whole, though only its beginning is shown. */
  private static final int MAX_STATE_BYTES = 4 << 20;

  private record State(Payload stored, String problem) {}

  private final StateHost host;
  private final MachineLogic<S> logic;
  private final MachineStore<S> store;
  private final WorkSearch search;
  private int running;

  Inspections(StateHost host, MachineLogic<S> logic, MachineStore<S> store, WorkSearch search) {
    this.host = host;
    this.logic = logic;
    this.store = store;
    this.search = search;
  }

  /**
   * @param answer gets null if the client must ask again
   */
  void start(MachineState<S> tip, MachineCall call, Consumer<ByteBuffer> answer) {
    if (running >= MAX_RUNNING) {
      answer.accept(null);
      return;
    }
    long from;
    try {
      from = new FieldReader(call.message().bytes()).number();
    } catch (IllegalArgumentException e) {
      throw new CallFailure(ErrorCode.INVALID_REQUEST, e.getMessage());
    }
    Inspection it =
        new Inspection(tip, from < 0 ? tip.offset() : Math.min(from, tip.offset()), answer);
    running++;
    it.step(it::readWork);
  }

  private final class Inspection {
    private final MachineState<S> tip;
    private final String fault;
    private final Consumer<ByteBuffer> answer;
    private final Queue<WorkSearch.Found> unread;
    private final List<Work> work = new ArrayList<>();
    private final List<Event> events = new ArrayList<>();
    private long next;
    private int bytes;

    Inspection(MachineState<S> tip, long from, Consumer<ByteBuffer> answer) {
      this.tip = tip;
      this.fault = tip.state() == null ? store.unavailable(tip.id()).getMessage() : null;
      this.answer = answer;
      this.unread = search.find(tip.id(), MAX_WORK + 1);
      this.next = from;
    }

    private void step(Runnable code) {
      host.runQuery(this::end, it -> code.run());
    }

    private void end(ByteBuffer reply) {
      running--;
      answer.accept(reply);
    }

    private void read(long offset, Consumer<ReadStreamResponse> then) {
      StreamWalk one = new StreamWalk(offset, 0, 0, 1, Integer.MAX_VALUE);
      host.askLog(new ReadStreamRequest(host.partition(), one), it -> step(() -> then.accept(it)));
    }

    private <P extends MachineView.Part> void add(List<P> parts, P part) {
      parts.add(part);
      bytes += part.encode().remaining();
    }

    private void readWork() {
      if (unread.isEmpty() || work.size() == MAX_WORK || bytes > host.maxBytes() / 4) {
        readEvents(MAX_RECORDS);
        return;
      }
      WorkSearch.Found found = unread.remove();
      read(
          found.offset(),
          response -> {
            Record record =
                response.error() == ErrorCode.NONE ? response.page().records().get(0) : null;
            found.describe(tip.id(), record).ifPresent(it -> add(work, it));
            readWork();
          });
    }

    /** Unlike a load, it continues behind snapshots. */
    private void readEvents(int left) {
      if (next < 0 || left == 0 || bytes > host.maxBytes() / 2) {
        host.offload(this::serialize, state -> step(() -> finish(state)));
        return;
      }
      read(
          next,
          response -> {
            if (response.error() == ErrorCode.NONE) {
              next = addEvent(response.page().records().get(0));
              readEvents(left - 1);
            } else {
              // Only compaction ends the history. After another error, the next page tries again.
              next = response.error() == ErrorCode.OFFSET_OUT_OF_RANGE ? -1 : next;
              readEvents(0);
            }
          });
    }

    /** Returns the offset of the record before it; −1 if a caller has named another machine's. */
    private long addEvent(Record record) {
      if (!MachineRecords.key(tip.id()).equals(record.key())) {
        return -1;
      }
      StreamLink link = StreamLink.in(record.headers());
      Payload it = MachineRecords.eventOf(record.value(), record.headers());
      if (it != null) {
        add(
            events,
            new Event(link.number(), record.timestamp(), it.type(), ValueText.of(it.bytes())));
      }
      return link.previous();
    }

    /** Runs on another thread. */
    private State serialize() {
      if (fault != null) {
        return new State(Payload.NONE, fault);
      }
      try {
        CallFailure.requireFits(tip.storedBytes(), MAX_STATE_BYTES, "its records are too large");
        return new State(CallFailure.guarded(() -> logic.snapshot(tip.state())), "");
      } catch (CallFailure e) {
        return new State(Payload.NONE, e.getMessage());
      }
    }

    private void finish(State it) {
      String state = ValueText.of(it.stored().bytes(), SHOWN_STATE_BYTES);
      String problem = "%.4000s".formatted(it.problem());
      MachineView view =
          new MachineView(
              it.stored().type(), state, problem, work, !unread.isEmpty(), events, next);
      end(MachineReply.of(view.encode()));
    }
  }
}
