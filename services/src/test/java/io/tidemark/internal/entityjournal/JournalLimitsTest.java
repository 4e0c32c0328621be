package io.tidemark.internal.entityjournal;

import static io.tidemark.internal.entityjournal.JournalCommand.ANY;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.tidemark.common.Compression;
import io.tidemark.common.ErrorCode;
import io.tidemark.common.Header;
import io.tidemark.internal.entityjournal.state.JournalState;
import io.tidemark.internal.format.FieldReader;
import io.tidemark.internal.memory.CapacityLimit;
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
import java.util.Arrays;
import java.util.List;
import java.util.UUID;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class JournalLimitsTest {
  private final MemoryBudget memory = new MemoryBudget(16 << 20);
  private final JournalState state =
      new JournalState(runtime(ReplicatedStateContext.class), new UUID(1, 1));
  private long end;

  JournalLimitsTest() {
    state.lead(runtime(ReplicatedStateLog.class));
  }

  private <T> T runtime(Class<T> type) {
    return type.cast(
        Proxy.newProxyInstance(
            type.getClassLoader(),
            new Class<?>[] {type},
            (proxy, method, args) ->
                switch (method.getName()) {
                  case "memory" -> memory.open((MemoryCategory) args[0], "journal");
                  case "maxBytes" -> 1 << 20;
                  case "isReload" -> false;
                  case "diskFull" -> null;
                  case "nextOffset", "applied", "now", "timestamp" -> end;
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
    return ErrorCode.of((short) new FieldReader(state.command(command.encode())).number());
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

  @Test
  void the_number_of_outboxes_is_reported_as_a_ratio_of_the_limit() {
    for (int i = 0; i < 750; i++) {
      run(new JournalCommand.SetCompactionLimit("outbox" + i, 0));
    }
    state.timePassed();

    assertEquals(0.75, memory.usedRatio(CapacityLimit.OUTBOXES));
  }

  /** The fields are compaction limits, purges, epochs, tags and the last offset. */
  @ParameterizedTest
  @CsvSource({
    "-1, length -1",
    "2000000000, length 2000000000",
    "0 2000000000, length 2000000000",
    "0 0 2 5 5 4 4, not increasing",
    "0 0 0 4097, value 4097",
    "0 0 0 1 7 0 1 0 1 0, value 0",
    "0 0 0 1 7 128 32769, value 32769",
    "0 0 0 1 7 128 1 9 8 0, value 8",
    "0 0 0 0, end inside a number",
    "0 0 0 0 0 0, after the last field"
  })
  void a_malformed_checkpoint_fails_its_restore(String fields, String reason) {
    CheckpointWriter out = new CheckpointWriter();
    Arrays.stream(fields.split(" ")).mapToLong(Long::parseLong).forEach(out.fields::number);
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
