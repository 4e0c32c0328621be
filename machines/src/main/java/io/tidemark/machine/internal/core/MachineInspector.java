package io.tidemark.machine.internal.core;

import io.tidemark.common.ErrorCode;
import io.tidemark.internal.protocol.replica.ReadStreamRequest;
import io.tidemark.internal.protocol.replica.ReadStreamResponse;
import io.tidemark.internal.record.Record;
import io.tidemark.internal.standby.ReplicatedStateContext;
import io.tidemark.internal.stream.FieldReader;
import io.tidemark.internal.stream.StreamLinkHeader;
import io.tidemark.internal.stream.StreamWalk;
import io.tidemark.machine.internal.core.model.MachineCall;
import io.tidemark.machine.internal.core.model.MachineFailure;
import io.tidemark.machine.internal.core.model.MachineLogic;
import io.tidemark.machine.internal.core.model.MachineRecords;
import io.tidemark.machine.internal.core.model.MachineReply;
import io.tidemark.machine.internal.core.model.MachineState;
import io.tidemark.machine.internal.core.model.MachineView;
import io.tidemark.machine.internal.core.model.MachineView.Event;
import io.tidemark.machine.internal.core.model.MachineView.Work;
import io.tidemark.machine.internal.core.model.Payload;
import io.tidemark.machine.internal.core.model.StoredValueFormatter;
import io.tidemark.machine.internal.core.state.MachineStore;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.function.Consumer;

/**
 * Answers a leader's requests for a {@link MachineView} (E15). Each notes the machine's state and
 * work at one commit, and then reads their records one at a time.
 */
final class MachineInspector<S> {
  private static final int MAX_RUNNING = 2;
  private static final int MAX_WORK = 100;

  /** Of a page of events. Snapshots count too, because a large one has many records. */
  private static final int MAX_RECORDS = 50;

  private static final int SHOWN_STATE_BYTES = 64 << 10;

  /** A state is serialized as a whole, though only its beginning is shown. */
  private static final int MAX_STATE_BYTES = 4 << 20;

  private record State(Payload stored, String problem) {}

  private final ReplicatedStateContext host;
  private final MachineLogic<S> logic;
  private final MachineStore<S> store;
  private final PendingWorkSearch search;
  private int running;

  MachineInspector(
      ReplicatedStateContext host,
      MachineLogic<S> logic,
      MachineStore<S> store,
      PendingWorkSearch search) {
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
      throw new MachineFailure(ErrorCode.INVALID_REQUEST, e.getMessage());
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
    private final Queue<PendingWorkSearch.Candidate> unread;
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
      PendingWorkSearch.Candidate found = unread.remove();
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
      StreamLinkHeader link = StreamLinkHeader.in(record.headers());
      Payload it = MachineRecords.eventOf(record.value(), record.headers());
      if (it != null) {
        add(
            events,
            new Event(
                link.number(), record.timestamp(), it.type(), StoredValueFormatter.of(it.bytes())));
      }
      return link.previous();
    }

    /** Runs on another thread. */
    private State serialize() {
      if (fault != null) {
        return new State(Payload.NONE, fault);
      }
      try {
        MachineFailure.requireFits(tip.storedBytes(), MAX_STATE_BYTES, "its records are too large");
        return new State(MachineFailure.guarded(() -> logic.snapshot(tip.state())), "");
      } catch (MachineFailure e) {
        return new State(Payload.NONE, e.getMessage());
      }
    }

    private void finish(State it) {
      String state = StoredValueFormatter.of(it.stored().bytes(), SHOWN_STATE_BYTES);
      String problem = "%.4000s".formatted(it.problem());
      MachineView view =
          new MachineView(
              it.stored().type(), state, problem, work, !unread.isEmpty(), events, next);
      end(MachineReply.of(view.encode()));
    }
  }
}
