package io.tidemark.chaos.fault;

import static java.util.stream.Collectors.toSet;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;

import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class FaultScheduleTest {
  private static final List<FaultKind> ALL = List.of(FaultKind.values());

  private final long seed = new Random().nextLong();

  @Test
  void a_seed_decides_the_episodes() {
    assertEquals(episodes(seed, 50), episodes(seed, 50), "seed " + seed);
    assertNotEquals(episodes(seed, 50), episodes(seed + 1, 50), "seed " + seed);
  }

  @Test
  void each_kind_comes_once_before_any_comes_again() {
    assertEquals(
        Set.copyOf(ALL),
        episodes(seed, ALL.size()).stream().map(it -> it.faults().get(0).kind()).collect(toSet()),
        "seed " + seed);
  }

  @Test
  void a_second_fault_lies_within_the_first_and_hits_another_part_or_node() {
    List<FaultEpisode> pairs =
        episodes(seed, 1_000).stream().filter(it -> it.faults().size() > 1).toList();

    assertEquals(
        Set.of(true, false),
        pairs.stream().map(FaultEpisode::hasOneSickNode).collect(toSet()),
        "seed " + seed);
    for (FaultEpisode pair : pairs) {
      ChaosFault first = pair.faults().get(0);
      ChaosFault second = pair.faults().get(1);
      assertThat(second.startMs()).as(pair + ", seed " + seed).isLessThan(second.endMs());
      assertThat(second.endMs()).as(pair + ", seed " + seed).isLessThanOrEqualTo(first.endMs());
      assertThat(first.kind().part() != second.kind().part() || first.node() != second.node())
          .as(pair + ", seed " + seed)
          .isTrue();
    }
  }

  @Test
  void a_cut_link_may_end_one_of_its_nodes() {
    FaultEpisode cut = alone(FaultKind.CUT);

    assertEquals(0, cut.healthyAmong(Set.of(1)));
    assertEquals(0, cut.healthyAmong(Set.of(2)));
    assertEquals(1, cut.healthyAmong(Set.of(1, 2)));
    assertEquals(1, cut.healthyAmong(Set.of(3)));
  }

  @Test
  void a_pause_may_end_its_node_and_a_blocked_dispatcher_may_not() {
    assertEquals(1, alone(FaultKind.PAUSE).healthyAmong(Set.of(1, 2)));
    assertEquals(1, alone(FaultKind.BLOCKED_DISPATCHER).healthyAmong(Set.of(1)));
  }

  private static FaultEpisode alone(FaultKind kind) {
    return new FaultEpisode(List.of(new ChaosFault(kind, 1, 2, 0, 0, 1_000)));
  }

  private static List<FaultEpisode> episodes(long seed, int count) {
    return Stream.generate(new FaultSchedule(seed, ALL, 3)::next).limit(count).toList();
  }
}
