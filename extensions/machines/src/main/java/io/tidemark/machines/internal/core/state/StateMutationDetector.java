package io.tidemark.machines.internal.core.state;

import io.tidemark.machines.internal.core.model.MachineFailure;
import io.tidemark.machines.internal.core.model.MachineLogic;
import io.tidemark.machines.internal.core.model.MachineState;
import io.tidemark.machines.internal.core.model.Payload;
import io.tidemark.machines.internal.reflect.StateFingerprint;
import java.util.HashMap;
import java.util.Map;
import java.util.function.Function;

/**
 * Detects handlers that modify a large state in place instead of returning a new one, which would
 * make the leader differ from its followers (M14).
 *
 * <p>Every request is checked by hashing the state before and after the handler, but that hash
 * covers only about 64 values, such as fields and collection elements, or 4,096 values for the
 * first 64 events and every 64th event. For a state with more than 4,096 values, this class
 * therefore runs the handler on a copy first, and checks whether any part of the copy has changed.
 * That is expensive, so it checks only the first 8 requests of each command or query class, then
 * the 16th, the 32nd and so on, and every request once a mutation has been found. States that take
 * more than 256 KiB in the log are not checked in this way.
 */
final class StateMutationDetector<S> {
  private static final int ALWAYS_CHECKED_REQUESTS = 8;

  /** Larger states are not checked, because copying a state blocks the partition. */
  private static final int MAX_STATE_BYTES = 256 << 10;

  /** Bounds the statistics, because their keys come from clients. */
  private static final int MAX_CLASSES = 1_000;

  private static final class RequestStatistics {
    private long count;
    private boolean hasMutatedState;
  }

  private final MachineLogic<S> logic;
  private final Map<String, RequestStatistics> byClass = new HashMap<>();

  StateMutationDetector(MachineLogic<S> logic) {
    this.logic = logic;
  }

  /**
   * Counts the request and, if it is due for a check, returns whether its handlers mutate a copy of
   * the state. Returns false for a request that is not checked.
   */
  boolean detectsMutation(
      MachineState<S> machine, Payload request, Function<MachineState<S>, ?> handlers) {
    RequestStatistics statistics = byClass.get(request.type());
    if (statistics == null) {
      if (byClass.size() == MAX_CLASSES || !MachineFailure.canDeserialize(logic, request)) {
        return false;
      }
      statistics = new RequestStatistics();
      byClass.put(request.type(), statistics);
    }
    statistics.count++;
    boolean isCheckDue =
        statistics.hasMutatedState
            || statistics.count <= ALWAYS_CHECKED_REQUESTS
            || Long.bitCount(statistics.count) == 1;
    boolean mutates =
        isCheckDue && machine.storedBytes() <= MAX_STATE_BYTES && mutatesCopy(machine, handlers);
    statistics.hasMutatedState |= mutates;
    return mutates;
  }

  /**
   * Runs the handlers on a copy of the state, and returns whether they have changed the copy.
   * Returns false if the state cannot be copied, or is small enough for its hash to cover it.
   */
  private boolean mutatesCopy(MachineState<S> machine, Function<MachineState<S>, ?> handlers) {
    try {
      return MachineFailure.runGuarded(
          () -> {
            if (!StateFingerprint.isPartial(machine.requireState(), logic.converters())) {
              return false;
            }
            Payload before = logic.snapshot(machine.requireState());
            S copy = logic.restore(before);
            runIgnoringFailure(
                handlers,
                machine.withPositionAndState(machine.offset(), machine.sequenceNumber(), copy));
            return !logic.matchesSnapshot(copy, before);
          });
    } catch (MachineFailure cannotBeCopied) {
      return false;
    }
  }

  private void runIgnoringFailure(Function<MachineState<S>, ?> handlers, MachineState<S> copy) {
    try {
      MachineFailure.runGuarded(() -> handlers.apply(copy));
    } catch (MachineFailure e) {
      // The real run reports the failure. The copy is still compared, because the handler may have
      // mutated it before throwing.
    }
  }
}
