package io.tidemark.machines.internal.core;

import io.tidemark.internal.format.FieldReader;
import io.tidemark.internal.standby.ReplicatedStateContext;
import io.tidemark.machines.internal.core.model.MachineCall;
import io.tidemark.machines.internal.core.model.MachineFailure;
import io.tidemark.machines.internal.core.model.MachineLogic;
import io.tidemark.machines.internal.core.model.MachineReply;
import io.tidemark.machines.internal.core.model.MachineState;
import io.tidemark.machines.internal.core.model.MachineView;
import io.tidemark.machines.internal.core.model.MachineView.Work;
import io.tidemark.machines.internal.core.model.Payload;
import io.tidemark.machines.internal.core.model.StoredValueFormatter;
import io.tidemark.machines.internal.core.state.MachineStore;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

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
  private static final int MAX_RUNNING_REQUESTS = 2;
  private static final int MAX_WORK_ITEMS = 100;

  private static final int SHOWN_STATE_BYTES = 64 << 10;

  /**
   * Larger states are not shown, because a state must be serialized as a whole even though only its
   * beginning is displayed.
   */
  private static final int MAX_STATE_BYTES = 4 << 20;

  private record SerializedState(Payload stored, String problem) {}

  private final ReplicatedStateContext context;
  private final MachineLogic<S> logic;
  private final MachineStore<S> store;
  private final PendingWorkSearch search;
  private int runningRequests;

  MachineInspector(
      ReplicatedStateContext context,
      MachineLogic<S> logic,
      MachineStore<S> store,
      PendingWorkSearch search) {
    this.context = context;
    this.logic = logic;
    this.store = store;
    this.search = search;
  }

  /**
   * Starts to collect a state machine's state, pending work and history.
   *
   * @param respond receives the encoded {@link MachineView}, or null if too many requests are
   *     running and the client must retry
   */
  void inspect(
      MachineState<S> machine, MachineCall request, Consumer<@Nullable ByteBuffer> respond) {
    FieldReader in = new FieldReader(request.message().bytes());
    MachineView.Cursor cursor =
        MachineFailure.parseRequest(
            () ->
                new MachineView.Cursor(
                    Math.min(in.readVarlong(), machine.offset()),
                    Math.min(in.readVarlong(), context.appliedOffset())));
    startIfBelowLimit(
        respond, reader -> new Inspection(machine, cursor, reader).readNextWorkItem());
  }

  /** Starts to read one page of the partition's failed timers, messages and external calls. */
  void listParkedWork(MachineCall request, Consumer<@Nullable ByteBuffer> respond) {
    ParkedWorkPage.Request pageRequest =
        MachineFailure.parseRequest(() -> ParkedWorkPage.Request.decode(request));
    startIfBelowLimit(
        respond, reader -> new ParkedWorkPageReader(reader, search, pageRequest).readNext());
  }

  /**
   * Starts a request, or responds with null, which makes the client retry, if too many requests are
   * running.
   */
  private void startIfBelowLimit(
      Consumer<@Nullable ByteBuffer> respond, Consumer<InspectionReader> firstStep) {
    if (runningRequests >= MAX_RUNNING_REQUESTS) {
      respond.accept(null);
      return;
    }
    runningRequests++;
    InspectionReader reader =
        new InspectionReader(
            context,
            reply -> {
              runningRequests--;
              respond.accept(reply);
            });
    reader.runGuarded(() -> firstStep.accept(reader));
  }

  /** One running request to inspect a state machine. */
  private final class Inspection {
    private final MachineState<S> machine;

    /** Why this replica cannot compute the state, or null if it can. */
    private final @Nullable String fault;

    private final MachineView.Cursor cursor;
    private final InspectionReader reader;
    private final Queue<PendingWorkSearch.Candidate> unread;
    private final List<Work> work = new ArrayList<>();
    private final List<Long> workOffsets = new ArrayList<>();
    private int workBytes;

    Inspection(MachineState<S> machine, MachineView.Cursor cursor, InspectionReader reader) {
      this.machine = machine;
      this.fault =
          machine.state() == null ? store.unavailableFailure(machine.id()).getMessage() : null;
      this.cursor = cursor;
      this.reader = reader;
      this.unread = search.find(machine.id(), MAX_WORK_ITEMS + 1);
    }

    /**
     * Reads the record of the next pending timer, message or external call. When all are read or
     * the response is full, it continues with the state machine's history.
     */
    private void readNextWorkItem() {
      if (unread.isEmpty() || work.size() == MAX_WORK_ITEMS || workBytes > context.maxBytes() / 4) {
        new TimelineReader(reader, machine.id(), cursor, this::serializeStateAndRespond)
            .readPage(workOffsets);
        return;
      }
      PendingWorkSearch.Candidate candidate = unread.remove();
      reader.readRecord(
          candidate.offset(),
          (record, error) -> {
            candidate
                .describe(machine.id(), record)
                .ifPresent(it -> addWorkItem(candidate.offset(), it));
            readNextWorkItem();
          });
    }

    private void addWorkItem(long offset, Work item) {
      work.add(item);
      workOffsets.add(offset);
      workBytes += item.encode().remaining();
    }

    private void serializeStateAndRespond(MachineView.Timeline timeline) {
      context.offload(this::serialize, state -> reader.runGuarded(() -> sendView(state, timeline)));
    }

    /** Serializes the state for display. This runs on a background thread. */
    private SerializedState serialize() {
      if (fault != null) {
        return new SerializedState(Payload.NONE, fault);
      }
      try {
        MachineFailure.requireFits(
            machine.storedBytes(), MAX_STATE_BYTES, "its records are too large");
        return new SerializedState(
            MachineFailure.runGuarded(() -> logic.snapshot(machine.requireState())), "");
      } catch (MachineFailure e) {
        return new SerializedState(Payload.NONE, e.getMessage());
      }
    }

    private void sendView(SerializedState serialized, MachineView.Timeline timeline) {
      String state = StoredValueFormatter.format(serialized.stored().bytes(), SHOWN_STATE_BYTES);
      String problem = "%.4000s".formatted(serialized.problem());
      MachineView view =
          new MachineView(
              serialized.stored().type(), state, problem, work, !unread.isEmpty(), timeline);
      reader.respond().accept(MachineReply.encodeSuccess(view.encode()));
    }
  }
}
