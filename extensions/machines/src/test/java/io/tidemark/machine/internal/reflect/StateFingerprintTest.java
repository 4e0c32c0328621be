package io.tidemark.machine.internal.reflect;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;

import java.time.Instant;
import java.time.LocalDate;
import java.time.ZoneId;
import java.time.ZoneOffset;
import java.time.ZonedDateTime;
import java.time.zone.ZoneRules;
import java.time.zone.ZoneRulesProvider;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import scala.Option;

class StateFingerprintTest {
  record Pair(Object left, Object right) {}

  static final class Bean {
    int count;
    transient int cache;
  }

  private static int of(Object state) {
    return StateFingerprint.of(state, 1);
  }

  @Test
  void the_stored_hash_never_changes() {
    assertEquals(
        925719591,
        of(
            new Pair(
                Map.of("a", List.of(1L, 2.5, true, Thread.State.NEW)),
                List.of(
                    Instant.ofEpochSecond(1, 2),
                    LocalDate.EPOCH,
                    new byte[] {1},
                    Optional.of(new UUID(1, 2)),
                    scala.Option.apply(3)))));
  }

  @Test
  void a_number_has_the_same_hash_in_each_class_and_without_one() {
    record Plain(long a, int b) {}
    record Boxed(Number a, Number b) {}
    for (int copies : List.of(1, 2_000)) {
      int plain = of(new Pair(Collections.nCopies(copies, new Plain(-5, 7)), 1));
      assertEquals(plain, of(new Pair(Collections.nCopies(copies, new Boxed(-5L, 7)), 1)));
      assertEquals(plain, of(new Pair(Collections.nCopies(copies, new Boxed(-5.0, (short) 7)), 1)));
    }
  }

  @Test
  void the_order_of_a_set_does_not_count_even_when_only_parts_are_visited() {
    for (int size = 1; size < 120; size++) {
      List<Object> all =
          new ArrayList<>(
              IntStream.range(0, size).mapToObj(it -> Collections.nCopies(it, it)).toList());
      int forwards = of(new Pair(new LinkedHashSet<>(all), "end"));
      Collections.reverse(all);
      assertEquals(forwards, of(new Pair(new LinkedHashSet<>(all), "end")));
    }
  }

  @Test
  void swapped_values_and_changed_fields_count_but_caches_do_not() {
    assertNotEquals(of(new Pair(1, 2)), of(new Pair(2, 1)));
    assertNotEquals(of(List.of(1, 2)), of(List.of(2, 1)));
    assertNotEquals(of(Map.of(1, 3, 2, 4)), of(Map.of(1, 4, 2, 3)));
    Bean bean = new Bean();
    int before = of(bean);
    bean.cache++;
    assertEquals(before, of(bean));
    bean.count++;
    assertNotEquals(before, of(bean));
  }

  @Test
  void cycles_and_huge_collections_end() {
    List<Object> cycle = new ArrayList<>();
    cycle.add(cycle);
    assertNotEquals(
        of(new Pair(cycle, Collections.nCopies(1 << 30, cycle))),
        of(new Pair(cycle, Collections.nCopies(1 << 29, cycle))));
  }

  sealed interface Verdict {}

  record Approved(int id) implements Verdict {}

  record Denied(int id) implements Verdict {}

  record Docket(List<Verdict> all) {}

  /** As Scala compiles a case class. */
  record Appeal(Option<Verdict> last) implements scala.Product {
    @Override
    public int productArity() {
      return 1;
    }

    @Override
    public Object productElement(int index) {
      return last;
    }

    @Override
    public String productElementName(int index) {
      return "last";
    }

    @Override
    public boolean canEqual(Object other) {
      return other instanceof Appeal;
    }
  }

  @Test
  void a_case_counts_inside_of_the_classes_of_scala() {
    assertNotEquals(
        of(new Appeal(Option.apply(new Approved(1)))), of(new Appeal(Option.apply(new Denied(1)))));
    assertNotEquals(
        of(new Pair(new scala.util.Left<>(1), 0)), of(new Pair(new scala.util.Right<>(1), 0)));
  }

  interface Before {
    record Last(Approved verdict) {}
  }

  interface Renamed {
    record Last(Denied verdict) {}
  }

  @Test
  void the_name_of_a_class_counts_only_where_it_is_stored() {
    assertNotEquals(of(new Approved(1)), of(new Denied(1)));
    assertNotEquals(
        of(new Docket(List.of(new Denied(1), new Approved(2)))),
        of(new Docket(List.of(new Denied(1), new Denied(2)))));
    assertEquals(of(new Before.Last(new Approved(1))), of(new Renamed.Last(new Denied(1))));
  }

  private static final class ReformedZone extends ZoneRulesProvider {
    private int hours;

    @Override
    protected Set<String> provideZoneIds() {
      return Set.of("Test/Reformed");
    }

    @Override
    protected ZoneRules provideRules(String id, boolean forCaching) {
      return ZoneOffset.ofHours(hours).getRules();
    }

    @Override
    protected NavigableMap<String, ZoneRules> provideVersions(String id) {
      return Collections.emptyNavigableMap();
    }
  }

  @Test
  void new_rules_of_a_zone_do_not_count() {
    ReformedZone zone = new ReformedZone();
    ZoneRulesProvider.registerProvider(zone);
    ZonedDateTime stored = Instant.EPOCH.atZone(ZoneId.of("Test/Reformed"));

    zone.hours++;
    ZonedDateTime read = ZonedDateTime.parse(stored.toString());

    assertNotEquals(stored, read);
    assertEquals(of(stored), of(read));
    assertNotEquals(of(stored), of(stored.plusHours(1)));
    assertNotEquals(of(stored), of(stored.withFixedOffsetZone()));
  }
}
