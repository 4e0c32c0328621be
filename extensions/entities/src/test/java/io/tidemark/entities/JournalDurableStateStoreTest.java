package io.tidemark.entities;

import static io.tidemark.entities.SharedNode.assertMessageContains;
import static io.tidemark.entities.SharedNode.failureOf;
import static io.tidemark.entities.SharedNode.result;
import static io.tidemark.entities.SharedNode.system;

import io.tidemark.entities.internal.journal.JournalStores;
import java.util.stream.Stream;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestFactory;
import org.junit.jupiter.api.extension.ExtendWith;

@ExtendWith(SharedNode.class)
class JournalDurableStateStoreTest {
  @TestFactory
  Stream<DynamicTest> the_durable_state_tck_passes() {
    return DurableStateTck.tests(system);
  }

  @Test
  void errors_for_a_revision_conflict_and_an_oversized_state_name_the_entity_and_the_cause() {
    JournalDurableStateStore states = new JournalDurableStateStore(JournalStores.of(system));
    result(states.upsertObject("Profile|1", 1, "a", ""));

    assertMessageContains(
        failureOf(states.upsertObject("Profile|1", 1, "b", "")), "Profile|1", "a writer on node 1");
    assertMessageContains(
        failureOf(states.upsertObject("Profile|1", 2, new byte[65 << 20], "")),
        "Profile|1",
        "limit");
  }
}
