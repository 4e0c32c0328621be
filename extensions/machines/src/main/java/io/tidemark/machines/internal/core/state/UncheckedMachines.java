package io.tidemark.machines.internal.core.state;

import io.tidemark.internal.format.FieldWriter;
import io.tidemark.internal.stream.CheckpointReader;
import io.tidemark.internal.stream.CheckpointWriter;
import java.util.LinkedHashSet;
import java.util.Set;
import java.util.function.Predicate;

/**
 * Tracks the state machines that a restarted replica must load to find out whether the running
 * release of the application can read them (M15). A replica normally starts from a checkpoint, a
 * local file that saves replaying the whole log, and so would notice unreadable data only when the
 * data is needed.
 *
 * <p>The check covers the state machines that were unreadable before the restart, those in the
 * checkpoint's {@link StateSample}, and those with records after the checkpoint, which a newer
 * release may have written. At most 10,000 are tracked, and any others are checked when they are
 * next used.
 */
final class UncheckedMachines {
  private static final int MAX_IDS = 10_000;

  private final MachineLoader loader;
  private final Predicate<String> isPassivated;
  private final Set<String> waitingIds = new LinkedHashSet<>();
  private final Set<String> loadingIds = new LinkedHashSet<>();
  private boolean isCollecting;

  UncheckedMachines(MachineLoader loader, Predicate<String> isPassivated) {
    this.loader = loader;
    this.isPassivated = isPassivated;
  }

  /**
   * Remembers a state machine for checking, if the replica is still catching up from its
   * checkpoint.
   */
  void add(String machineId) {
    if (isCollecting && waitingIds.size() < MAX_IDS) {
      waitingIds.add(machineId);
    }
  }

  boolean isEmpty() {
    return waitingIds.isEmpty() && loadingIds.isEmpty();
  }

  /**
   * Stops collecting IDs, and starts to load as many unchecked state machines as the loader has
   * capacity for. Call this once the replica has caught up.
   */
  void loadMore() {
    isCollecting = false;
    while (!waitingIds.isEmpty() && (loadingIds.isEmpty() || loader.hasFreeSlot())) {
      String machineId = waitingIds.iterator().next();
      waitingIds.remove(machineId);
      if (isPassivated.test(machineId)) {
        loadingIds.add(machineId);
        loader.start(
            machineId,
            () -> {
              loadingIds.remove(machineId);
              loadMore();
            });
      }
    }
  }

  /** Saves the IDs of the unreadable state machines, to be checked after the next restart. */
  static void writeCheckpoint(CheckpointWriter out, Set<String> unreadableIds) {
    out.bulk.writeList(unreadableIds.stream().limit(MAX_IDS).toList(), FieldWriter::writeString);
  }

  void readCheckpoint(CheckpointReader in) {
    isCollecting = true;
    for (long remaining = in.bulk.readVarlong(); remaining > 0; remaining--) {
      add(in.bulk.readString());
    }
  }
}
