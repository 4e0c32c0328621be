package io.tidemark.internal.standby.checkpoint;

import static java.util.concurrent.TimeUnit.SECONDS;
import static org.assertj.core.api.Assertions.assertThat;

import io.tidemark.internal.coordinator.CoordinatorRequestSender;
import io.tidemark.internal.coordinator.CoordinatorRuntimeEffect;
import io.tidemark.internal.memory.MemoryAccount;
import io.tidemark.internal.memory.MemoryBudget;
import io.tidemark.internal.memory.MemoryCategory;
import io.tidemark.internal.protocol.replica.FetchResponse;
import io.tidemark.internal.stream.CheckpointStore;
import io.tidemark.internal.stream.StateCheckpoint;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;
import org.junit.jupiter.api.Test;

/** When a checkpoint must not be written, and what follows a failed write or deletion. */
class CheckpointSchedulerTest {
  private record State(
      long appliedOffset, boolean canBeSaved, boolean isCaughtUp, long checkpointBytes)
      implements CheckpointScheduler.Source {
    @Override
    public Supplier<StateCheckpoint> capture() {
      return () -> null;
    }

    State withApplied(long offset) {
      return new State(offset, canBeSaved, isCaughtUp, checkpointBytes);
    }

    State incomplete() {
      return new State(appliedOffset, /* canBeSaved= */ false, isCaughtUp, checkpointBytes);
    }

    State notCaughtUp() {
      return new State(appliedOffset, canBeSaved, /* isCaughtUp= */ false, checkpointBytes);
    }

    State withCheckpointBytes(long bytes) {
      return new State(appliedOffset, canBeSaved, isCaughtUp, bytes);
    }
  }

  private final class FailingStore implements CheckpointStore {
    @Override
    public Optional<StateCheckpoint> read() {
      return Optional.empty();
    }

    @Override
    public boolean write(StateCheckpoint checkpoint) {
      attempts.add("write");
      return false;
    }

    @Override
    public boolean delete() {
      attempts.add("delete");
      return false;
    }
  }

  private static final State READY =
      new State(
          /* appliedOffset= */ 10,
          /* canBeSaved= */ true,
          /* isCaughtUp= */ true,
          /* checkpointBytes= */ 50);

  private final List<String> attempts = new ArrayList<>();
  private final CoordinatorRequestSender sender = new CoordinatorRequestSender(1, List.of(), 0);
  private final MemoryAccount memory =
      new MemoryBudget(8 << 20).open(MemoryCategory.ARCHIVE, "checkpoint");
  private final CheckpointScheduler scheduler =
      new CheckpointScheduler(new CheckpointScheduler.Setup(new FailingStore(), 100), sender);

  private List<String> attemptsAt(long seconds, State state) {
    attempts.clear();
    sender.beginInput(SECONDS.toNanos(seconds), sender.agreedTime());
    scheduler.advance(state, memory);
    for (CoordinatorRuntimeEffect effect : sender.drainEffects()) {
      var offload = (CoordinatorRuntimeEffect.Offload) effect;
      sender.handleResponse(offload.requestId(), offload.work().get());
    }
    return attempts;
  }

  @Test
  void a_periodic_checkpoint_waits_for_enough_records_a_current_state_and_free_memory() {
    scheduler.recordAppliedBytes(99);
    assertThat(attemptsAt(0, READY)).isEmpty();

    scheduler.recordAppliedBytes(1);
    scheduler.markRestored(5);
    assertThat(attemptsAt(0, READY.withApplied(5))).as("unchanged").isEmpty();
    assertThat(attemptsAt(0, READY.incomplete())).as("incomplete").isEmpty();
    assertThat(attemptsAt(0, READY.notCaughtUp())).as("loading").isEmpty();
    assertThat(attemptsAt(0, READY.withCheckpointBytes(101))).as("large").isEmpty();

    memory.set(1L << 40);
    assertThat(attemptsAt(0, READY)).as("no memory").isEmpty();
    memory.set(0);
    assertThat(attemptsAt(0, READY)).containsExactly("write");
  }

  @Test
  void after_a_failed_write_and_a_compaction_the_checkpoint_file_is_deleted_with_retries() {
    scheduler.recordAppliedBytes(100);
    assertThat(attemptsAt(0, READY)).containsExactly("write");

    scheduler.updateCompactionProgress(
        new FetchResponse.Cleaned(
            /* highWatermark= */ 20,
            /* pass= */ 1,
            /* tombstonesRemovedBelow= */ 0,
            /* end= */ 20));

    assertThat(attemptsAt(10, READY)).as("the state is behind the compaction").isEmpty();
    assertThat(attemptsAt(40, READY)).containsExactly("delete");
    assertThat(attemptsAt(49, READY)).isEmpty();
    assertThat(attemptsAt(50, READY)).containsExactly("delete");
  }

  @Test
  void a_deletion_waits_for_the_running_write() {
    scheduler.recordAppliedBytes(100);
    scheduler.advance(READY, memory);

    scheduler.invalidate();

    assertThat(attemptsAt(0, READY)).containsExactly("write");
    assertThat(attemptsAt(10, READY)).containsExactly("delete");
  }
}
