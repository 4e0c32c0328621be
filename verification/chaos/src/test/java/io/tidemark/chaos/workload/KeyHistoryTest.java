package io.tidemark.chaos.workload;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class KeyHistoryTest {
  private final KeyHistory history = new KeyHistory();
  private final ViolationLog findings = new ViolationLog();

  @BeforeEach
  void overwriteOneKeyAndDeleteAnother() {
    history.recordWrite("a", "old").run();
    history.recordWrite("a", "acknowledged").run();
    history.recordWrite("a", "unknown");
    history.recordWrite("b", "old").run();
    history.recordWrite("b", null).run();
  }

  @Test
  void a_key_may_have_the_last_acknowledged_value_or_a_later_one() {
    history.check(Map.of("a", "acknowledged"), "table", findings);
    history.check(Map.of("a", "unknown"), "table", findings);

    assertEquals(List.of(), findings.describe());
  }

  @Test
  void reading_an_overwritten_value_or_a_deleted_key_is_reported_as_stale() {
    history.check(Map.of("a", "old", "b", "old"), "table", findings);

    assertEquals(2, findings.count(ViolationKind.STALE));
  }

  @Test
  void a_missing_key_with_an_acknowledged_value_is_reported_as_lost() {
    history.check(Map.of(), "table", findings);

    assertEquals(1, findings.count(ViolationKind.LOST));
  }
}
