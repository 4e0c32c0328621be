package io.tidemark.machines.internal.reflect;

import static org.assertj.core.api.Assertions.assertThat;

import akka.util.ByteString;
import io.tidemark.jvm.Seeds;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Random;
import java.util.function.BiFunction;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.pcollections.AmortizedPQueue;
import org.pcollections.ConsPStack;
import org.pcollections.HashTreePMap;
import org.pcollections.HashTreePSet;
import org.pcollections.OrderedPMap;
import org.pcollections.OrderedPSet;
import org.pcollections.PCollection;
import org.pcollections.PMap;
import org.pcollections.PQueue;
import org.pcollections.PSequence;
import org.pcollections.TreePMap;
import org.pcollections.TreePSet;
import org.pcollections.TreePVector;
import scala.Tuple2;
import scala.collection.immutable.HashMap$;
import scala.collection.immutable.HashSet$;
import scala.collection.immutable.List$;
import scala.collection.immutable.Queue;
import scala.collection.immutable.Queue$;
import scala.collection.immutable.TreeMap$;
import scala.collection.immutable.TreeSet$;
import scala.collection.immutable.Vector;
import scala.collection.immutable.Vector$;
import scala.jdk.javaapi.CollectionConverters;
import scala.math.Ordering;
import scala.math.Ordering$;

class StateChangeHashTest {
  private static final Ordering<Integer> ASCENDING =
      Ordering$.MODULE$.<Integer>comparatorToOrdering(Integer::compare);

  sealed interface Status {}

  record Open(long cents) implements Status {}

  record Frozen(long cents) implements Status {}

  record Account(Status status, Optional<String> owner, long[] history) {}

  record Bank(PMap<String, PMap<Integer, Account>> branches, PMap<Integer, Integer> archive) {}

  /** A kind of persistent collection, with the steps that add and remove a number. */
  private record Kind<C>(C empty, BiFunction<C, Integer, C> plus, BiFunction<C, Integer, C> minus) {
    C withSize(int size) {
      C collection = empty;
      for (int i = 0; i < size; i++) {
        collection = plus.apply(collection, i);
      }
      return collection;
    }
  }

  private static Kind<PMap<Integer, Integer>> map(PMap<Integer, Integer> empty) {
    return new Kind<>(empty, (it, n) -> it.plus(n, it.size()), PMap::minus);
  }

  private static Kind<PCollection<Integer>> set(PCollection<Integer> empty) {
    return new Kind<>(empty, PCollection::plus, PCollection::minus);
  }

  private static Kind<PSequence<Integer>> sequence(PSequence<Integer> empty) {
    return new Kind<>(empty, PSequence::plus, (it, _) -> it.minus(0));
  }

  private static List<Kind<?>> kinds() {
    return List.of(
        map(HashTreePMap.empty()),
        map(TreePMap.empty()),
        map(OrderedPMap.empty()),
        set(HashTreePSet.empty()),
        set(TreePSet.<Integer>empty()),
        set(OrderedPSet.empty()),
        sequence(TreePVector.empty()),
        sequence(ConsPStack.empty()),
        new Kind<PQueue<Integer>>(AmortizedPQueue.empty(), PQueue::plus, (it, _) -> it.minus()),
        new Kind<>(
            HashMap$.MODULE$.<Integer, Integer>empty(),
            (it, n) -> it.updated(n, it.size()),
            (it, n) -> it.removed(n)),
        new Kind<>(
            TreeMap$.MODULE$.<Integer, Integer>empty(ASCENDING),
            (it, n) -> it.updated(n, it.size()),
            (it, n) -> it.removed(n)),
        new Kind<>(HashSet$.MODULE$.<Integer>empty(), (it, n) -> it.incl(n), (it, n) -> it.excl(n)),
        new Kind<>(TreeSet$.MODULE$.empty(ASCENDING), (it, n) -> it.incl(n), (it, n) -> it.excl(n)),
        new Kind<Vector<Integer>>(
            Vector$.MODULE$.empty(), (it, n) -> appended(it, n), (it, _) -> it.drop(1)),
        new Kind<scala.collection.immutable.List<Integer>>(
            List$.MODULE$.empty(), (it, n) -> it.$colon$colon(n), (it, _) -> it.splitAt(1)._2()),
        new Kind<Queue<Integer>>(
            Queue$.MODULE$.empty(), (it, n) -> it.enqueue(n), (it, _) -> it.tail()));
  }

  @SuppressWarnings("unchecked") // Java cannot choose between the overloads that Scala generates.
  private static Vector<Integer> appended(
      scala.collection.SeqOps<Integer, ?, ?> vector, Integer number) {
    return (Vector<Integer>) vector.appended(number);
  }

  private static OptionalInt hash(Object before, Object after) {
    return hashes(before, after).contents();
  }

  private static StateChangeHash.Result hashes(Object before, Object after) {
    return StateChangeHash.of(before, after, ValueConverters.NONE, FormerClasses.CURRENT);
  }

  @Test
  void the_order_hash_tells_the_ends_of_a_list_apart_whatever_its_class_is() {
    PSequence<Integer> vector = TreePVector.from(List.of(1, 2, 3));
    StateChangeHash.Result prepended = hashes(vector, vector.plus(0, 9));
    var linked = CollectionConverters.asScala(List.of(1, 2, 3)).toList();

    assertThat(prepended.contradicts(hashes(vector, vector.plus(9)))).isTrue();
    assertThat(prepended)
        .isEqualTo(hashes(List.of(1, 2, 3), List.of(9, 1, 2, 3)))
        .isEqualTo(hashes(linked, linked.$colon$colon(9)));
  }

  @Test
  void the_order_hash_of_nested_lists_does_not_depend_on_shared_objects() {
    List<Integer> key = List.of(1, 2);
    List<Integer> inner = List.of(3, 4);

    assertThat(hashes(Map.of(key, List.of(inner)), Map.of(key, List.of(inner, List.of(5)))))
        .isEqualTo(
            hashes(
                Map.of(List.of(1, 2), List.of(List.of(3, 4))),
                Map.of(List.of(1, 2), List.of(List.of(3, 4), List.of(5)))));
    assertThat(hashes(Map.of(key, 1), Map.of(key, 1)))
        .isEqualTo(hashes(Map.of(key, 1), Map.of(List.of(1, 2), 1)));
  }

  /** Returns the same contents in another class and order, as a restored snapshot may have them. */
  private static Object copyOf(Object collection) {
    return switch (collection) {
      case Map<?, ?> map -> new HashMap<>(map);
      case Collection<?> elements -> new ArrayList<>(elements).reversed();
      case scala.collection.Map<?, ?> map -> {
        Map<Object, Object> copy = new LinkedHashMap<>();
        for (Tuple2<?, ?> entry : CollectionConverters.asJava(map.toList())) {
          copy.put(entry._1(), entry._2());
        }
        yield copy;
      }
      default ->
          new ArrayList<>(
              CollectionConverters.asJava(((scala.collection.Iterable<?>) collection).toList()));
    };
  }

  @Test
  void a_persistent_collection_gives_the_same_hash_as_a_copy_that_shares_nothing() {
    long seed = Seeds.fromProperty("tidemark.changes.seed");
    System.out.println("-Dtidemark.changes.seed=" + seed);
    Random random = new Random(seed);
    kinds().forEach(it -> compareWithCopies(it, random));
  }

  private static <C> void compareWithCopies(Kind<C> kind, Random random) {
    C before = kind.withSize(1_200);
    for (int round = 0; round < 30; round++) {
      C after = before;
      for (int steps = 1 + random.nextInt(20); steps > 0; steps--) {
        after =
            (random.nextBoolean() ? kind.plus() : kind.minus()).apply(after, random.nextInt(2_400));
      }
      assertThat(hash(before, after))
          .as(before.getClass().getName())
          .isPresent()
          .isEqualTo(hash(copyOf(before), copyOf(after)));
      before = after;
    }
  }

  @Test
  void the_items_that_are_visited_do_not_grow_with_a_persistent_collection() {
    kinds().forEach(StateChangeHashTest::assertFewSteps);
  }

  private static <C> void assertFewSteps(Kind<C> kind) {
    C before = kind.withSize(20_000);
    WorkBudget budget = new WorkBudget(200);

    CollectionDifference difference =
        CollectionDifference.between(before, kind.plus().apply(before, -1), budget);

    assertThat(difference.added()).as(before.getClass().getName()).hasSize(1);
    assertThat(difference.removed()).isEmpty();
  }

  private static Account account(Status status, String owner, long... history) {
    return new Account(status, Optional.of(owner), history);
  }

  private static Bank bank() {
    PMap<Integer, Account> accounts = HashTreePMap.empty();
    for (int i = 0; i < 5_000; i++) {
      accounts = accounts.plus(i, account(new Open(1_000), "anna"));
    }
    return new Bank(HashTreePMap.singleton("north", accounts), HashTreePMap.empty());
  }

  private static Bank with(Bank bank, int number, Account account) {
    PMap<Integer, Account> north = bank.branches().get("north");
    return new Bank(bank.branches().plus("north", north.plus(number, account)), bank.archive());
  }

  @Test
  void each_different_change_deep_in_a_large_state_has_its_own_hash() {
    Bank bank = bank();

    assertThat(
            Stream.of(
                    with(bank, 7, account(new Open(1_000), "anna")),
                    with(bank, 7, account(new Open(900), "anna")),
                    with(bank, 7, account(new Open(890), "anna")),
                    with(bank, 8, account(new Open(900), "anna")),
                    with(bank, -1, account(new Open(900), "anna")),
                    with(bank, 7, account(new Frozen(900), "anna")),
                    with(bank, 7, account(new Open(900), "ben")),
                    with(bank, 7, account(new Open(900), "anna", 100)))
                .map(it -> hash(bank, it).orElseThrow()))
        .doesNotHaveDuplicates();
  }

  @Test
  void keys_with_the_same_hash_code_and_null_values_are_compared_exactly() {
    PMap<String, Integer> before =
        HashTreePMap.<String, Integer>empty().plus("Aa", 1).plus("BB", 2);
    PMap<String, Integer> after = before.plus("Aa", 3).plus("BB", null).plus("C#", 4);

    assertThat(hash(before, after)).isPresent().isEqualTo(hash(copyOf(before), copyOf(after)));
  }

  @Test
  void a_copied_collection_has_a_hash_whatever_its_size_is() {
    List<Integer> before = IntStream.range(0, 300_000).boxed().toList();
    List<Integer> after = new ArrayList<>(before);
    after.set(7, -1);

    assertThat(hash(before, after)).isPresent().isEqualTo(hash(List.of(7), List.of(-1)));
  }

  @Test
  void a_byte_string_counts_by_its_bytes_and_not_by_its_pieces() {
    ByteString before = ByteString.fromString("a".repeat(5_000));
    ByteString appended = before.concat(ByteString.fromString("b"));

    assertThat(hash(before, appended))
        .isEqualTo(hash(before, appended.compact()))
        .isNotEqualTo(hash(before, before.concat(ByteString.fromString("c"))));
  }

  @Test
  void adding_a_huge_collection_has_no_hash() {
    assertThat(hash(Optional.empty(), Optional.of(Collections.nCopies(Integer.MAX_VALUE, 1))))
        .isEmpty();
  }

  @Test
  void the_algorithm_is_part_of_the_storage_format() {
    Bank before =
        new Bank(
            HashTreePMap.singleton("north", HashTreePMap.empty()), HashTreePMap.singleton(1, 2));
    Bank after = with(before, 7, account(new Frozen(900), "anna", 100));

    assertThat(hash(before, after)).hasValue(1356139525);
    assertThat(hash(List.of("a", "b"), List.of("b", 2.5, true))).hasValue(349805613);
    assertThat(hashes(List.of("a", "b"), List.of("b", "a")).order()).hasValue(-25104);
  }
}
