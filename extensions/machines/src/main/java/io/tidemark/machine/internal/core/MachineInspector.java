package io.tidemark.machine.internal.core;

import org.jspecify.annotations.Nullable;
import io.tidemark.internal.format.FieldReader;
import io.tidemark.internal.standby.ReplicatedStateContext;
import io.tidemark.machine.internal.core.model.MachineCall;
import io.tidemark.machine.internal.core.model.MachineFailure;
import io.tidemark.machine.internal.core.model.MachineLogic;
import io.tidemark.machine.internal.core.model.MachineReply;
import io.tidemark.machine.internal.core.model.MachineState;
import io.tidemark.machine.internal.core.model.MachineView;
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
 * Serves the dashboard's and the command line's requests to inspect a state machine ({@link
 * MachineView}) or to list failed timers, messages and external calls ({@link ParkedWorkPage}). It
 * runs on the partition's leader, and serves only a few requests at a time because they read the
 * log.
 *
 * <p>A state machine's state and its pending timers, messages and external calls are shown as of
 * the same committed offset (E15).
 */
final class MachineInspector<S> {
  private static final int MAX_RUNNING = 2;
  private static final int MAX_WORK = 100;

  private static final int SHOWN_STATE_BYTES = 64 << 10;

  /**
   * Larger states are not shown, because a state must be serialized as a whole even though only its
   * beginning is displayed.
   */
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
   * Starts to collect a state machine's state, pending work and history.
   *
   * @param answer receives the encoded {@link MachineView}, or null if too many requests are running and the client must retry
   */
  void start(MachineState<S> tip, MachineCall call, Consumer<@Nullable ByteBuffer> answer) {
    FieldReader in = new FieldReader(call.message().bytes());
    MachineView.Cursor from =
        MachineFailure.parsed(
            () ->
                new MachineView.Cursor(
                    Math.min(in.number(), tip.offset()), Math.min(in.number(), host.applied())));
    admit(answer, log -> new Inspection(tip, from, log).readWork());
  }

  /** Starts to read one page of the partition's failed timers, messages and external calls. */
  void findParked(MachineCall call, Consumer<@Nullable ByteBuffer> answer) {
    ParkedWorkPage.Request request = MachineFailure.parsed(() -> ParkedWorkPage.Request.of(call));
    admit(answer, log -> new ParkedWorkPageReader(log, search, request).readNext());
  }

  /** Starts a request, or responds with null, which makes the client retry, if too many requests are running. */
  private void admit(Consumer<@Nullable ByteBuffer> answer, Consumer<InspectionReader> firstStep) {
    if (running >= MAX_RUNNING) {
      answer.accept(null);
      return;
    }
    running++;
    InspectionReader log =
        new InspectionReader(
            host,
            reply -> {
              running--;
              answer.accept(reply);
            });
    log.step(() -> firstStep.accept(log));
  }

  /** One running request to inspect a state machine. */
  private final class Inspection {
    private final MachineState<S> tip;
    /** Why this replica cannot compute the state, or null if it can. */
    private final @Nullable String fault;
    private final MachineView.Cursor from;
    private final InspectionReader log;
    private final Queue<PendingWorkSearch.Candidate> unread;
    private final List<Work> work = new ArrayList<>();
    private final List<Long> workOffsets = new ArrayList<>();
    private int bytes;

    Inspection(MachineState<S> tip, MachineView.Cursor from, InspectionReader log) {
      this.tip = tip;
      this.fault = tip.state() == null ? store.unavailable(tip.id()).getMessage() : null;
      this.from = from;
      this.log = log;
      this.unread = search.find(tip.id(), MAX_WORK + 1);
    }

    /** Reads the record of the next pending timer, message or external call. When all are read or the response is full, it continues with the state machine's history. */
    private void readWork() {
      if (unread.isEmpty() || work.size() == MAX_WORK || bytes > host.maxBytes() / 4) {
        new TimelineReader(log, tip.id(), from, this::addState).read(workOffsets);
        return;
      }
      PendingWorkSearch.Candidate found = unread.remove();
      log.read(
          found.offset(),
          (record, error) -> {
            found.describe(tip.id(), record).ifPresent(it -> add(found.offset(), it));
            readWork();
          });
    }

    private void add(long offset, Work item) {
      work.add(item);
      workOffsets.add(offset);
      bytes += item.encode().remaining();
    }

    private void addState(MachineView.Timeline timeline) {
      host.offload(this::serialize, state -> log.step(() -> finish(state, timeline)));
    }

    /** Serializes the state for display. This runs on a background thread. */
    private State serialize() {
      if (fault != null) {
        return new State(Payload.NONE, fault);
      }
      try {
        MachineFailure.requireFits(tip.storedBytes(), MAX_STATE_BYTES, "its records are too large");
        return new State(MachineFailure.guarded(() -> logic.snapshot(tip.requireState())), "");
      } catch (MachineFailure e) {
        return new State(Payload.NONE, e.getMessage());
      }
    }

    private void finish(State it, MachineView.Timeline timeline) {
      String state = StoredValueFormatter.of(it.stored().bytes(), SHOWN_STATE_BYTES);
      String problem = "%.4000s".formatted(it.problem());
      MachineView view =
          new MachineView(it.stored().type(), state, problem, work, !unread.isEmpty(), timeline);
      log.answer().accept(MachineReply.of(view.encode()));
    }
  }
}
