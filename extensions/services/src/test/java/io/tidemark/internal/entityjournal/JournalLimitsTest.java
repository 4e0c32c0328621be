package io.tidemark.internal.entityjournal;

import static io.tidemark.internal.entityjournal.JournalCommand.ANY;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.tidemark.common.Compression;
import io.tidemark.common.ErrorCode;
import io.tidemark.common.Header;
import io.tidemark.internal.entityjournal.state.JournalState;
import io.tidemark.internal.format.FieldReader;
import io.tidemark.internal.memory.MemoryAccount;
import io.tidemark.internal.memory.MemoryBudget;
import io.tidemark.internal.memory.MemoryCategory;
import io.tidemark.internal.record.RecordBatch;
import io.tidemark.internal.record.RecordBatchBuilder;
import io.tidemark.internal.standby.ReplicatedStateContext;
import io.tidemark.internal.standby.ReplicatedStateLog;
import io.tidemark.internal.stream.CheckpointReader;
import io.tidemark.internal.stream.CheckpointWriter;
import io.tidemark.internal.stream.StreamIndex;
import java.lang.reflect.Proxy;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

class JournalLimitsTest {
  private final MemoryBudget memory = new MemoryBudget(16 << 20);
  private final JournalState state =
      new JournalState(runtime(ReplicatedStateContext.class), new UUID(1, 1));
  private long end;

  JournalLimitsTest() {
    state.becomeLeader(runtime(ReplicatedStateLog.class));
  }

  private <T> T runtime(Class<T> type) {
    return type.cast(
        Proxy.newProxyInstance(
            type.getClassLoader(),
            new Class<?>[] {type},
            (proxy, method, args) ->
                switch (method.getName()) {
                  case "openMemoryAccount" -> memory.open((MemoryCategory) args[0], "journal");
                  case "maxBytes" -> 1 << 20;
                  case "isRebuild", "pausesSideEffects" -> false;
                  case "diskFullReason" -> null;
                  case "nextOffset", "appliedOffset", "nowNanos", "timestamp" -> end;
                  case "append" -> commit(args);
                  default -> throw new UnsupportedOperationException(method.getName());
                }));
  }

  @SuppressWarnings("unchecked")
  private long commit(Object[] args) {
    RecordBatchBuilder batch = new RecordBatchBuilder(Compression.NONE, 512);
    batch.append(0, (ByteBuffer) args[0], (ByteBuffer) args[1], (List<Header>) args[2]);
    state.apply(RecordBatch.at(batch.build(end, 0), 0).records().get(0), args[3]);
    return end++;
  }

  private ErrorCode run(JournalCommand command) {
    return ErrorCode.of(
        (short) new FieldReader(state.handleCommand(command.encode())).readVarlong());
  }

  private ErrorCode write(String entity) {
    var entry = new JournalCommand.Entry(end + 1, 0, ByteBuffer.allocate(8));
    return run(
        new JournalCommand.Append(
            StreamId.Kind.SNAPSHOTS.of(entity).key(), ANY, ANY, end, List.of(entry)));
  }

  @Test
  void with_memory_full_new_entities_are_rejected_but_existing_entities_can_write_and_be_purged() {
    write("old");
    MemoryAccount others = memory.open(MemoryCategory.KEYS, "others");
    others.set(others.limit());

    assertEquals(ErrorCode.MEMORY_FULL, write("new"));
    assertEquals(1, end);
    assertEquals(ErrorCode.NONE, write("old"));
    assertEquals(ErrorCode.NONE, run(new JournalCommand.Purge("old", "")));
    assertEquals(3, end);
    others.close();
    assertEquals(ErrorCode.NONE, write("new"));
  }

  /** Collects the numbers of a checkpoint in the order of the calls, without validating them. */
  private static final class CheckpointFields {
    private static final long TAG_HASH = 7;

    private final List<Long> numbers = new ArrayList<>();

    CheckpointFields epochCount(long count) {
      return add(count);
    }

    CheckpointFields epoch(int epoch, long startOffset) {
      return add(epoch).add(startOffset);
    }

    CheckpointFields tagCount(long count) {
      return add(count);
    }

    CheckpointFields oneTagWithGap(long gap) {
      return tagCount(1).add(TAG_HASH).add(gap);
    }

    CheckpointFields rangeCount(long count) {
      return add(count);
    }

    CheckpointFields oneRange(long start, long end) {
      return rangeCount(1).add(start).add(end);
    }

    CheckpointFields lastOffset(long offset) {
      return add(offset);
    }

    CheckpointFields add(long number) {
      numbers.add(number);
      return this;
    }

    Arguments failsWith(String reason) {
      return Arguments.of(numbers, reason);
    }
  }

  private static CheckpointFields purgeCount(long count) {
    return new CheckpointFields().add(count);
  }

  private static CheckpointFields emptyUpToTags() {
    return purgeCount(0).epochCount(0);
  }

  static Stream<Arguments> malformedCheckpoints() {
    return Stream.of(
        purgeCount(-1).failsWith("length -1"),
        purgeCount(2_000_000_000).failsWith("length 2000000000"),
        purgeCount(0)
            .epochCount(2)
            .epoch(5, /* startOffset= */ 5)
            .epoch(4, /* startOffset= */ 4)
            .failsWith("not increasing"),
        emptyUpToTags().tagCount(4_097).failsWith("value 4097"),
        emptyUpToTags().oneTagWithGap(0).oneRange(0, 1).lastOffset(0).failsWith("value 0"),
        emptyUpToTags().oneTagWithGap(128).rangeCount(32_769).failsWith("value 32769"),
        emptyUpToTags().oneTagWithGap(128).oneRange(9, 8).lastOffset(0).failsWith("value 8"),
        emptyUpToTags().tagCount(0).failsWith("end inside a number"),
        emptyUpToTags().tagCount(0).lastOffset(0).add(0).failsWith("after the last field"));
  }

  @ParameterizedTest
  @MethodSource("malformedCheckpoints")
  void a_malformed_checkpoint_fails_its_restore(List<Long> fields, String reason) {
    CheckpointWriter out = new CheckpointWriter();
    fields.stream().mapToLong(Long::longValue).forEach(out.fields::writeVarlong);
    out.addIndex(new StreamIndex(new UUID(1, 1)));
    CheckpointReader in = new CheckpointReader(out.finish(null));

    assertThatThrownBy(
            () -> {
              state.readCheckpoint(in);
              in.requireEnd();
            })
        .hasMessageContaining(reason);
  }
}
