package io.tidemark.machines.internal.reflect;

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
  void the_fingerprint_of_a_known_state_is_stable_across_releases() {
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
  void equal_numbers_have_the_same_fingerprint_whether_primitive_or_boxed_in_any_number_class() {
    record Plain(long a, int b) {}
    record Boxed(Number a, Number b) {}
    for (int copies : List.of(1, 2_000)) {
      int plain = of(new Pair(Collections.nCopies(copies, new Plain(-5, 7)), 1));
      assertEquals(plain, of(new Pair(Collections.nCopies(copies, new Boxed(-5L, 7)), 1)));
      assertEquals(plain, of(new Pair(Collections.nCopies(copies, new Boxed(-5.0, (short) 7)), 1)));
    }
  }

  @Test
  void set_order_does_not_affect_the_fingerprint_even_if_the_set_is_only_sampled() {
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
  void swapped_values_and_changed_fields_affect_the_fingerprint_but_transient_fields_do_not() {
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
  void fingerprinting_terminates_on_cycles_and_huge_collections() {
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
  void the_subtype_of_a_value_inside_a_scala_option_or_either_affects_the_fingerprint() {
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
  void a_class_name_affects_the_fingerprint_only_where_serialization_stores_the_name() {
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
  void changed_time_zone_rules_do_not_affect_the_fingerprint_of_a_zoned_date_time() {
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
