package io.tidemark.machines.internal.core.timers;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.tidemark.common.ErrorCode;
import io.tidemark.internal.memory.MemoryCategory;
import io.tidemark.machines.MachineType;
import io.tidemark.machines.internal.core.HostedPartition;
import io.tidemark.machines.internal.core.model.MachineFailure;
import io.tidemark.machines.internal.core.model.MachineLogic;
import io.tidemark.machines.internal.core.model.MonotonicClusterTime;
import io.tidemark.machines.internal.core.model.ParkedWorkEntry;
import io.tidemark.machines.internal.core.model.Payload;
import io.tidemark.machines.internal.core.model.TimerRecord;
import java.util.List;
import java.util.UUID;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class ParkedWorkListTest {
  private static final int MAX_LISTED = 1_000;

  private final ParkedWorkList parked;

  ParkedWorkListTest() {
    HostedPartition<Integer> partition = new HostedPartition<>();
    partition.lead(MachineType.<Object, Integer>of("counter", 0));
    var host = partition.host.parts.context;
    parked =
        new ParkedWorkList(
            host,
            new MachineTimers(
                new MonotonicClusterTime(host),
                host.openMemoryAccount(MemoryCategory.TIMERS),
                new UUID(1, 2)));
  }

  private void failTimerOf(int machine) {
    var timer = new MachineLogic.Timer("reminder", Payload.NONE, 0, -1);
    parked.recordFailure(
        new TimerIndexEntry(0, machine),
        new TimerRecord("m" + machine, timer, 0),
        new MachineFailure(ErrorCode.HANDLER_FAILED, "a bug"));
  }

  private void assertListed(int first, int last) {
    List<String> expected = IntStream.rangeClosed(first, last).mapToObj(it -> "m" + it).toList();
    assertEquals(
        expected,
        ParkedWorkEntry.decode(parked.encode()).stream().map(ParkedWorkEntry::id).toList());
  }

  @Test
  void a_full_list_drops_its_oldest_entry_only_for_the_machine_that_an_operator_inspects() {
    IntStream.rangeClosed(1, MAX_LISTED + 1).forEach(this::failTimerOf);
    assertListed(1, MAX_LISTED);

    parked.prefer("m" + (MAX_LISTED + 1));
    failTimerOf(MAX_LISTED + 1);

    assertListed(2, MAX_LISTED + 1);
  }
}
