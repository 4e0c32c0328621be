package io.tidemark.machines.internal.core.state;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.internal.format.FieldWriter;
import io.tidemark.internal.memory.MemoryAccount;
import io.tidemark.internal.memory.MemoryBudget;
import io.tidemark.internal.memory.MemoryCategory;
import io.tidemark.machines.Command;
import io.tidemark.machines.MachineType;
import io.tidemark.machines.internal.core.HostedPartition;
import io.tidemark.machines.internal.core.MemoryFiller;
import io.tidemark.machines.internal.core.model.RequiredCapability;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Only one machine fits into memory here, so "a", "b" and "c" must be loaded from the log. */
class MachineLoaderTest {
  record Add(long n) implements Command<Long, Long> {}

  private static final int MAX_WAITERS = 50_000;
  private static final List<String> PASSIVATED = List.of("a", "b", "c");
  private static final ByteBuffer WOULD_LEAD =
      ByteBuffer.wrap(new byte[] {PeerCapabilityPoller.WOULD_LEAD});
  private static final MachineType<Add, Long> COUNTER =
      MachineType.<Add, Long>of("counter", 0L)
          .onCommand(Add.class, (sum, add, effect) -> effect.persist(add).thenReply(it -> it))
          .onEvent(Add.class, (sum, add) -> sum + add.n())
          .withMaxInMemory(1);

  private final HostedPartition<Long> partition = new HostedPartition<>();
  private final List<String> loaded = new ArrayList<>();
  private final List<ByteBuffer> responses = new ArrayList<>();
  private final MachineStore<Long> store;
  private final MemoryAccount filler;
  private final long bytesPerMachine;

  MachineLoaderTest() {
    partition.memory = new MemoryBudget(1 << 20);
    partition.lead(COUNTER);
    List.of("a", "b", "c", "d").forEach(id -> partition.run(id, new Add(1)));
    partition.settle();
    store = partition.host.parts.store;
    filler = partition.memory.open(MemoryCategory.READS, "test");
    bytesPerMachine = store.find("d").storedBytes();
  }

  private void loadAll() {
    PASSIVATED.forEach(id -> store.load(id, () -> loaded.add(id)));
  }

  /** Another replica asks whether this one has the state of the machine "a". */
  private void queryAsPeer() {
    ByteBuffer request =
        new RequiredCapability.ComputeState("a", false)
            .writeAsLastField(new FieldWriter().writeVarlong(0));
    partition.host.handlePeerQuery(request, responses::add);
  }

  @ParameterizedTest
  @CsvSource({"0, 2", "1, 1"})
  void a_second_load_starts_only_if_the_records_of_both_fit_into_memory(
      int missingBytes, int runningLoads) {
    MemoryFiller.leaveRoomFor(2 * bytesPerMachine - missingBytes, filler);

    loadAll();

    assertEquals(runningLoads, partition.reads.size());
  }

  @Test
  void with_full_memory_machines_are_loaded_one_after_the_other() {
    filler.set(partition.memory.totalBytes());

    loadAll();

    for (int done = 1; done <= PASSIVATED.size(); done++) {
      assertEquals(1, partition.reads.size());
      partition.reads.remove().run();
      assertEquals(PASSIVATED.subList(0, done), loaded);
    }
  }

  @Test
  void a_peer_request_about_a_passivated_state_machine_gets_its_response_after_the_load() {
    queryAsPeer();
    assertEquals(List.of(), responses);

    partition.settle();

    assertEquals(List.of(WOULD_LEAD), responses);
  }

  @Test
  void a_peer_request_is_rejected_immediately_when_too_many_requests_wait_for_a_load() {
    for (int i = 0; i < MAX_WAITERS; i++) {
      queryAsPeer();
    }
    assertTrue(responses.isEmpty());

    queryAsPeer();
    assertEquals(Collections.singletonList(null), responses);

    partition.settle();
    assertEquals(MAX_WAITERS, Collections.frequency(responses, WOULD_LEAD));
  }
}
