package io.tidemark.machines.internal.core.timers;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.tidemark.common.ErrorCode;
import io.tidemark.machines.MachineType;
import io.tidemark.machines.internal.core.HostedPartition;
import io.tidemark.machines.internal.core.model.MachineFailure;
import io.tidemark.machines.internal.core.model.MachineLogic;
import io.tidemark.machines.internal.core.model.ParkedWorkEntry;
import io.tidemark.machines.internal.core.model.Payload;
import io.tidemark.machines.internal.core.model.TimerRecord;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class ParkedWorkListTest {
  private static final int MAX_LISTED = 1_000;

  private final ParkedWorkList parked;

  ParkedWorkListTest() {
    HostedPartition<Integer> partition = new HostedPartition<>();
    partition.lead(MachineType.<Object, Integer>of("counter", 0));
    parked = new ParkedWorkList(partition.host.parts.context);
  }

  private void failTimerOf(int machine) {
    failTimerOf(machine, "Remind");
  }

  private void failTimerOf(int machine, String command) {
    var timer =
        new MachineLogic.Timer("reminder", new Payload(command, Payload.NONE.bytes()), 0, -1);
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
  void a_full_list_accepts_a_further_timer_only_after_an_entry_has_been_removed() {
    IntStream.rangeClosed(1, MAX_LISTED + 1).forEach(this::failTimerOf);
    assertListed(1, MAX_LISTED);

    parked.remove(new TimerIndexEntry(0, 1));
    failTimerOf(MAX_LISTED + 1);

    assertListed(2, MAX_LISTED + 1);
  }

  @Test
  void the_status_has_an_example_of_a_rare_failure_beside_a_frequent_one() {
    IntStream.rangeClosed(1, 100).forEach(this::failTimerOf);
    failTimerOf(101, "Expire");

    assertEquals(
        List.of("m1", "m101"),
        parked.oldestOfEachCommand().stream().map(ParkedWorkEntry::id).toList());
  }
}
