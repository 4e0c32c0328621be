package io.tidemark.machines.internal.core;

import io.tidemark.internal.standby.ReplicatedStateContext;
import io.tidemark.machines.internal.core.model.MachineFailure;
import io.tidemark.machines.internal.core.model.MachineLogic;
import io.tidemark.machines.internal.core.model.MachineReply;
import io.tidemark.machines.internal.core.model.MachineState;
import io.tidemark.machines.internal.core.model.MachineView;
import io.tidemark.machines.internal.core.model.Payload;
import io.tidemark.machines.internal.core.model.StoredValueFormatter;
import io.tidemark.machines.internal.core.state.MachineStore;
import java.nio.ByteBuffer;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Shows a state machine's committed state to an operator ({@link MachineView}). Serializing a large
 * state would delay the partition's commands, so that work runs on a background thread, and only a
 * few requests are served at a time.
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
  private int runningRequests;

  MachineInspector(ReplicatedStateContext context, MachineLogic<S> logic, MachineStore<S> store) {
    this.context = context;
    this.logic = logic;
    this.store = store;
  }

  /**
   * Starts to serialize a state machine's state for display.
   *
   * @param respond receives the encoded reply, or null if too many requests are running and the
   *     client must retry
   * @throws MachineFailure if this replica cannot compute the state, or the state is too large
   */
  void inspect(MachineState<S> machine, Consumer<@Nullable ByteBuffer> respond) {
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
    context.offload(
        () -> encodeReply(machine.requireState()),
        reply -> {
          runningRequests--;
          respond.accept(reply);
        });
  }

  /** Returns the reply with the state or the serializer's failure. Runs on a background thread. */
  private ByteBuffer encodeReply(S state) {
    try {
      Payload stored = MachineFailure.runGuarded(() -> logic.snapshot(state));
      String text = StoredValueFormatter.format(stored.bytes(), SHOWN_STATE_BYTES);
      return MachineReply.encodeSuccess(new MachineView(stored.type(), text).encode());
    } catch (MachineFailure e) {
      return e.encodeReply();
    }
  }
}
