package io.tidemark.machines.internal.core;

import io.tidemark.internal.standby.ReplicatedStateContext;
import io.tidemark.machines.internal.core.model.MachineFailure;
import io.tidemark.machines.internal.core.model.MachineLogic;
import io.tidemark.machines.internal.core.model.MachineReply;
import io.tidemark.machines.internal.core.model.MachineState;
import io.tidemark.machines.internal.core.model.MachineView;
import io.tidemark.machines.internal.core.model.ParkedWorkEntry;
import io.tidemark.machines.internal.core.model.Payload;
import io.tidemark.machines.internal.core.model.StoredValueFormatter;
import io.tidemark.machines.internal.core.state.MachineStore;
import io.tidemark.machines.internal.core.timers.MachineTimers;
import io.tidemark.machines.internal.core.timers.ParkedWorkList;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Shows a state machine's committed state and its parked timers to an operator ({@link
 * MachineView}). Serializing a large state would delay the partition's commands, so that work runs
 * on a background thread, and only a few requests are served at a time.
 */
final class MachineInspector<S> {
  private static final int MAX_RUNNING_REQUESTS = 2;
  private static final int SHOWN_STATE_BYTES = 64 << 10;

  /**
   * Larger states are not shown, because a state must be serialized as a whole even though only its
   * beginning is displayed.
   */
  private static final int MAX_STATE_BYTES = 4 << 20;

  private final ReplicatedStateContext context;
  private final MachineLogic<S> logic;
  private final MachineStore<S> store;
  private final MachineTimers timers;
  private int runningRequests;

  MachineInspector(MachineHostComponents<S> parts) {
    this.context = parts.context;
    this.logic = parts.logic;
    this.store = parts.store;
    this.timers = parts.timers;
  }

  /**
   * Starts to serialize a state machine's state for display.
   *
   * @param respond receives the encoded reply, or null if too many requests are running and the
   *     client must retry
   * @throws MachineFailure if this replica cannot compute the state, or the state is too large
   */
  void inspect(
      MachineState<S> machine, ParkedWorkList parkedList, Consumer<@Nullable ByteBuffer> respond) {
    if (machine.state() == null) {
      throw store.unavailableFailure(machine.id());
    }
    MachineFailure.requireFits(
        machine.storedBytes(), MAX_STATE_BYTES, "its records are too large to be shown");
    if (runningRequests >= MAX_RUNNING_REQUESTS) {
      respond.accept(null);
      return;
    }
    runningRequests++;
    List<ParkedWorkEntry> parked = parkedList.inspect(machine.id());
    boolean mayHaveMoreParked = timers.parkedCount() > parkedList.size();
    int maxBytes = context.maxBytes();
    context.offload(
        () -> encodeReply(machine.requireState(), parked, mayHaveMoreParked, maxBytes),
        reply -> {
          runningRequests--;
          respond.accept(reply);
        });
  }

  /** Returns the reply with the state or the serializer's failure. Runs on a background thread. */
  private ByteBuffer encodeReply(
      S state, List<ParkedWorkEntry> parked, boolean mayHaveMoreParked, int maxBytes) {
    try {
      Payload stored = MachineFailure.runGuarded(() -> logic.snapshot(state));
      String text = StoredValueFormatter.format(stored.bytes(), SHOWN_STATE_BYTES);
      MachineView view = new MachineView(stored.type(), text, parked, mayHaveMoreParked);
      return MachineReply.encodeSuccess(view.encode(maxBytes));
    } catch (MachineFailure e) {
      return e.encodeReply();
    }
  }
}
