package io.tidemark.entities.internal.journal;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

class LocalWriteTrackerTest {
  private final LocalWriteTracker writes = new LocalWriteTracker();

  @Test
  void a_stamp_is_valid_only_if_it_was_taken_after_the_last_write_of_the_entity_completed() {
    CompletableFuture<Void> write = new CompletableFuture<>();
    var before = writes.stamp("cart");
    writes.track("cart", write);
    var during = writes.stamp("cart");
    assertFalse(writes.validate("cart", during));

    write.completeExceptionally(new IllegalStateException("timed out"));

    assertFalse(writes.validate("cart", before));
    assertFalse(writes.validate("cart", during));
    assertTrue(writes.validate("cart", writes.stamp("cart")));
  }

  @Test
  void a_stamp_is_invalid_for_another_journal_or_entity() {
    assertFalse(new LocalWriteTracker().validate("cart", writes.stamp("cart")));
    assertFalse(writes.validate("order", writes.stamp("cart")));
  }
}
