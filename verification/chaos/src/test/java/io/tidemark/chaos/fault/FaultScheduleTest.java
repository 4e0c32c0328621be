package io.tidemark.chaos.fault;

import static java.util.stream.Collectors.toSet;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;

import io.tidemark.jvm.Seeds;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class FaultScheduleTest {
  private static final List<FaultKind> ALL = List.of(FaultKind.values());

  private final long seed = Seeds.ofThisRun();

  @Test
  void the_fault_schedule_is_determined_by_the_seed() {
    assertEquals(episodes(seed, 50), episodes(seed, 50), "seed " + seed);
    assertNotEquals(episodes(seed, 50), episodes(seed + 1, 50), "seed " + seed);
  }

  @Test
  void each_fault_kind_is_scheduled_once_before_any_kind_repeats() {
    assertEquals(
        Set.copyOf(ALL),
        episodes(seed, ALL.size()).stream().map(it -> it.faults().get(0).kind()).collect(toSet()),
        "seed " + seed);
  }

  @Test
  void a_second_fault_ends_no_later_than_the_first_and_targets_another_component_or_node() {
    List<FaultEpisode> pairs =
        episodes(seed, 1_000).stream()
            .filter(it -> it.faults().size() > 1 && !it.hasDeadNode())
            .toList();

    assertEquals(
        Set.of(true, false),
        pairs.stream().map(FaultEpisode::affectsAtMostOneNode).collect(toSet()),
        "seed " + seed);
    for (FaultEpisode pair : pairs) {
      ChaosFault first = pair.faults().get(0);
      ChaosFault second = pair.faults().get(1);
      assertThat(second.startMs()).as(pair + ", seed " + seed).isLessThan(second.endMs());
      assertThat(second.endMs()).as(pair + ", seed " + seed).isLessThanOrEqualTo(first.endMs());
      assertThat(
              first.kind().component() != second.kind().component()
                  || first.node() != second.node())
          .as(pair + ", seed " + seed)
          .isTrue();
    }
  }

  @Test
  void even_the_shortest_run_has_each_lasting_fault_for_longer_than_akkas_timeouts() {
    FaultSchedule schedule = new FaultSchedule(seed, ALL, 3, 1);
    Map<FaultKind, Long> durationsMs = new HashMap<>();
    while (schedule.owesLastingFault()) {
      ChaosFault fault = schedule.next().faults().get(0);
      durationsMs.put(fault.kind(), fault.endMs());
    }

    assertEquals(
        Map.of(
            FaultKind.BROKEN_LINK,
            35_000L,
            FaultKind.ONE_WAY_LINK,
            35_000L,
            FaultKind.DEAD_NODE,
            55_000L),
        durationsMs,
        "seed " + seed);
  }

  @Test
  void in_half_an_hour_a_node_is_dead_for_minutes_while_one_other_is_killed_and_one_is_stopped() {
    List<ChaosFault> faults =
        new FaultSchedule(seed, List.of(FaultKind.DEAD_NODE), 3, 1_800).next().faults();

    assertEquals(180_000, faults.get(0).endMs());
    assertThat(faults)
        .as("seed " + seed)
        .extracting(ChaosFault::node)
        .containsExactlyInAnyOrder(1, 2, 3);
    assertThat(faults)
        .as("seed " + seed)
        .extracting(ChaosFault::kind)
        .containsExactlyInAnyOrder(FaultKind.DEAD_NODE, FaultKind.KILL, FaultKind.RESTART);
  }

  @Test
  void a_network_partition_between_two_nodes_justifies_the_shutdown_of_only_one_of_them() {
    FaultEpisode cut = alone(FaultKind.CUT);

    assertEquals(0, cut.countUnjustifiedExits(Set.of(1)));
    assertEquals(0, cut.countUnjustifiedExits(Set.of(2)));
    assertEquals(1, cut.countUnjustifiedExits(Set.of(1, 2)));
    assertEquals(1, cut.countUnjustifiedExits(Set.of(3)));
  }

  @Test
  void a_process_pause_justifies_the_nodes_shutdown_but_a_blocked_dispatcher_does_not() {
    assertEquals(1, alone(FaultKind.PAUSE).countUnjustifiedExits(Set.of(1, 2)));
    assertEquals(1, alone(FaultKind.BLOCKED_DISPATCHER).countUnjustifiedExits(Set.of(1)));
  }

  private static FaultEpisode alone(FaultKind kind) {
    return new FaultEpisode(List.of(new ChaosFault(kind, 1, 2, 0, 0, 1_000)));
  }

  private static List<FaultEpisode> episodes(long seed, int count) {
    return Stream.generate(new FaultSchedule(seed, ALL, 3, 180)::next).limit(count).toList();
  }
}
