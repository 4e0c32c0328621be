package io.tidemark.machines.internal.core.idempotency;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.common.Compression;
import io.tidemark.common.ErrorCode;
import io.tidemark.common.Header;
import io.tidemark.internal.format.StreamPage;
import io.tidemark.internal.memory.MemoryBudget;
import io.tidemark.internal.memory.MemoryCategory;
import io.tidemark.internal.protocol.metadata.StateMachineHosts;
import io.tidemark.internal.protocol.replica.ReadStreamRequest;
import io.tidemark.internal.protocol.replica.ReadStreamResponse;
import io.tidemark.internal.record.Record;
import io.tidemark.internal.record.RecordBatchBuilder;
import io.tidemark.internal.standby.ReplicatedStateContext;
import io.tidemark.internal.standby.ReplicatedStateLog;
import io.tidemark.machines.internal.core.model.MachineCall;
import io.tidemark.machines.internal.core.model.MachineFailure;
import io.tidemark.machines.internal.core.model.MachineLogic;
import io.tidemark.machines.internal.core.model.MachineRecords;
import io.tidemark.machines.internal.core.model.MachineSettings;
import io.tidemark.machines.internal.core.model.MonotonicClusterTime;
import io.tidemark.machines.internal.core.model.Payload;
import java.lang.reflect.Proxy;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Queue;
import java.util.UUID;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** A leader's keys, with a log whose reads the test answers. */
class IdempotencyKeysTest {
  private static final long DAY_MS = 86_400_000;
  private static final Payload PAY = new Payload("Pay", MachineRecords.key("5"));

  private record Read(long offset, Consumer<ReadStreamResponse> respond) {}

  private final Map<Long, Record> firstRecords = new HashMap<>();
  private final Queue<Record> uncommitted = new ArrayDeque<>();
  private final Queue<Read> reads = new ArrayDeque<>();
  private final ReplicatedStateLog log = fake(ReplicatedStateLog.class);
  private MachineSettings settings;
  private MemoryBudget memory;
  private IdempotencyKeys keys;
  private long nowMs;
  private long end;

  @SuppressWarnings("unchecked")
  private <T> T fake(Class<T> type) {
    return type.cast(
        Proxy.newProxyInstance(
            type.getClassLoader(),
            new Class<?>[] {type},
            (proxy, method, it) ->
                switch (method.getName()) {
                  case "nowNanos" -> nowMs * 1_000_000;
                  case "settings" -> settings;
                  case "hosting" -> StateMachineHosts.NONE;
                  case "openMemoryAccount" -> memory.open((MemoryCategory) it[0], "wallet");
                  case "partition", "endGroup" -> null;
                  case "sendToLocalReplica" ->
                      reads.add(
                          new Read(
                              ((ReadStreamRequest) it[0]).walk().offset(),
                              (Consumer<ReadStreamResponse>) it[1]));
                  case "append" -> {
                    uncommitted.add(
                        new Record(
                            end, 0, (ByteBuffer) it[0], (ByteBuffer) it[1], (List<Header>) it[2]));
                    yield end++;
                  }
                  default -> throw new UnsupportedOperationException(method.getName());
                }));
  }

  private void start(int hashBits, long memoryBytes) {
    settings = MachineSettings.DEFAULT.withKeyHashBits(hashBits);
    memory = new MemoryBudget(memoryBytes);
    ReplicatedStateContext host = fake(ReplicatedStateContext.class);
    MonotonicClusterTime stopwatch = new MonotonicClusterTime(host);
    stopwatch.setLeading(true);
    keys = new IdempotencyKeys(fake(MachineLogic.class), host, stopwatch, new UUID(1, 2));
  }

  private static ByteBuffer name(int key) {
    return MachineRecords.key("order-" + key);
  }

  /** Stores an idempotency key, with the key's name as the reply. */
  private void use(int key) {
    keys.requireMemory();
    keys.append(name(key), PAY, name(key), 1_000, log);
    commit();
  }

  private void commit() {
    while (!uncommitted.isEmpty()) {
      Record record = uncommitted.remove();
      if (record.offset() < 1_000) {
        firstRecords.put(record.offset(), record);
      }
      keys.apply(record);
    }
  }

  private void pass(long ms) {
    nowMs += ms;
    keys.handleTimePassed();
    keys.removeExpired(log);
    commit();
  }

  private void respondToReads() {
    while (!reads.isEmpty()) {
      Read read = reads.remove();
      Record it = firstRecords.get(read.offset());
      RecordBatchBuilder batch = new RecordBatchBuilder(Compression.NONE, 1_024);
      batch.append(0, it.key(), it.value(), it.headers());
      read.respond()
          .accept(ReadStreamResponse.of(new StreamPage(it.offset(), -1, 0, batch.build(0, -1))));
    }
  }

  private void failRead(int key, ErrorCode error) {
    assertTrue(keys.mayBeDuplicate(name(key)));
    reads.remove().respond().accept(ReadStreamResponse.failed(error));
  }

  /** Null if the command may run. */
  private ByteBuffer repeat(int key, Payload command) {
    keys.mayBeDuplicate(name(key));
    respondToReads();
    return keys.mayBeDuplicate(name(key))
        ? Objects.requireNonNull(
            keys.findOriginalReply(new MachineCall("till", "key", command), name(key)))
        : null;
  }

  @Test
  @Tag("long")
  void
      a_day_of_ten_keys_per_second_needs_9_bytes_per_key_and_no_log_reads_and_expires_with_one_record() {
    start(IdempotencyKeyIndex.HASH_BITS, 16 << 20);
    for (int i = 0; i < 864_000; i++, nowMs += 100) {
      assertFalse(keys.mayBeDuplicate(name(i)));
      use(i);
    }
    assertThat(memory.usedBytes(MemoryCategory.KEYS)).isLessThanOrEqualTo(9 * 864_000);
    assertEquals(name(0), repeat(0, PAY));

    pass(DAY_MS);

    assertEquals(864_001, end);
    assertEquals(0, memory.usedBytes(MemoryCategory.KEYS) + memory.usedBytes(MemoryCategory.READS));
  }

  @Test
  void keys_with_colliding_hashes_keep_their_own_replies_and_expiry_times() {
    start(0, 1 << 20);
    use(1);
    pass(10);
    use(2);
    assertNull(repeat(3, PAY));
    use(3);
    for (int key = 1; key <= 3; key++) {
      assertEquals(name(key), repeat(key, PAY));
    }

    pass(DAY_MS);
    assertNull(repeat(1, PAY));
    assertEquals(name(2), repeat(2, PAY));
    use(1);
    assertEquals(name(1), repeat(1, PAY));
    pass(1);
    assertEquals(name(1), repeat(1, PAY));
    assertNull(repeat(2, PAY));
  }

  @Test
  void full_memory_rejects_only_new_keys_and_only_until_old_keys_expire() {
    start(IdempotencyKeyIndex.HASH_BITS, 64 << 10);
    MachineFailure full =
        assertThrows(MachineFailure.class, () -> IntStream.range(0, 10_000).forEach(this::use));

    assertEquals(ErrorCode.MEMORY_FULL, full.error);
    assertEquals(name(7), repeat(7, PAY));
    pass(DAY_MS + 1);
    use(-1);
  }

  @Test
  void a_key_whose_record_cannot_be_read_is_never_treated_as_new_and_the_read_is_retried() {
    start(IdempotencyKeyIndex.HASH_BITS, 1 << 20);
    use(1);

    failRead(1, ErrorCode.OFFSET_NOT_AVAILABLE);
    pass(50);
    failRead(1, ErrorCode.KAFKA_STORAGE_ERROR);

    assertEquals(
        ErrorCode.MACHINE_UNAVAILABLE,
        assertThrows(MachineFailure.class, () -> repeat(1, PAY)).error);
    pass(50);
    assertEquals(name(1), repeat(1, PAY));
  }

  @ParameterizedTest
  @EnumSource(names = {"OFFSET_OUT_OF_RANGE", "OFFSET_NOT_AVAILABLE"})
  void the_lookup_of_a_key_that_expires_during_the_read_is_dropped_without_a_retry(
      ErrorCode error) {
    start(IdempotencyKeyIndex.HASH_BITS, 1 << 20);
    use(1);
    pass(DAY_MS / 2);
    use(2);
    assertTrue(keys.mayBeDuplicate(name(1)));

    pass(DAY_MS / 2 + 1);
    reads.remove().respond().accept(ReadStreamResponse.failed(error));

    assertEquals(0, memory.usedBytes(MemoryCategory.READS), "the failure is not kept");
    pass(50);
    assertTrue(reads.isEmpty(), "the read is not repeated");
    assertFalse(keys.mayBeDuplicate(name(1)));
    assertEquals(name(2), repeat(2, PAY), "the very next record has not expired");
  }

  @Test
  void a_command_that_is_too_large_to_store_with_its_key_is_compared_by_its_digest() {
    start(IdempotencyKeyIndex.HASH_BITS, 1 << 20);
    keys.append(name(1), PAY, name(1), 0, log);
    commit();

    assertEquals(name(1), repeat(1, PAY));
    assertEquals(
        ErrorCode.IDEMPOTENCY_KEY_REUSED,
        assertThrows(MachineFailure.class, () -> repeat(1, new Payload("Pay", name(2)))).error);
  }
}
