package io.tidemark.machines.internal.core.lists;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.tidemark.internal.memory.MemoryAccount;
import io.tidemark.internal.memory.MemoryBudget;
import io.tidemark.internal.memory.MemoryCategory;
import io.tidemark.internal.stream.CheckpointReader;
import io.tidemark.internal.stream.CheckpointWriter;
import io.tidemark.jvm.Seeds;
import java.util.List;
import java.util.Random;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class SortedIdSetTest {
  private final MemoryAccount memory =
      MemoryBudget.unlimited().open(MemoryCategory.INDEXES, "test");
  private final SortedIdSet ids = new SortedIdSet(memory);

  private static String text(Random random, int length) {
    List<String> parts = List.of("a", "b", "\1", "é", "\uffff", "😀", "x".repeat(200));
    return random.ints(length, 0, parts.size()).mapToObj(parts::get).collect(Collectors.joining());
  }

  @Test
  void random_operations_match_a_tree_set_and_removing_all_ids_frees_all_memory() {
    long seed = Seeds.fromProperty("tidemark.lists.seed");
    System.out.println("tidemark.lists.seed=" + seed);
    Random random = new Random(seed);
    TreeSet<String> model = new TreeSet<>();

    for (int i = 0; i < 4_000; i++) {
      String id = text(random, 1 + random.nextInt(4));
      boolean adds = random.nextInt(4_000) > i;
      assertEquals(adds ? !model.add(id) : model.remove(id), ids.contains(id));
      ids.set(id, adds);
      String prefix = text(random, random.nextInt(3));
      List<String> rest =
          model.tailSet(id, false).stream().filter(it -> it.startsWith(prefix)).limit(21).toList();
      assertEquals(
          new ListPage(rest.stream().limit(20).toList(), rest.size() > 20),
          ids.page(prefix, id, 20, Integer.MAX_VALUE));
    }
    CheckpointWriter out = new CheckpointWriter();
    ids.writeCheckpoint(out);
    SortedIdSet restored =
        new SortedIdSet(MemoryBudget.unlimited().open(MemoryCategory.INDEXES, "restored"));
    restored.readCheckpoint(new CheckpointReader(out.finish(null)));
    assertEquals(
        List.copyOf(model), restored.page("", "", Integer.MAX_VALUE, Integer.MAX_VALUE).ids());

    model.forEach(it -> ids.set(it, false));

    assertEquals(0, memory.bytes());
  }

  @Test
  void ids_with_a_common_prefix_need_under_ten_bytes_each_and_a_page_respects_its_byte_limit() {
    IntStream.range(10_000, 20_000).forEach(it -> ids.set("customers/europe/" + it, true));

    assertThat(memory.bytes()).as(() -> memory.bytes() + " bytes").isLessThan(100_000);
    assertEquals(
        5,
        ids.page(/* prefix= */ "", /* afterId= */ "", /* maxIds= */ 1_000, /* maxChars= */ 100)
            .ids()
            .size());
  }
}
