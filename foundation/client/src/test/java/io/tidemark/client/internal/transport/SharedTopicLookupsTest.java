package io.tidemark.client.internal.transport;

import static io.tidemark.client.internal.transport.SharedTopicLookups.SHARING_WINDOW_NANOS;
import static org.junit.jupiter.api.Assertions.assertNotSame;
import static org.junit.jupiter.api.Assertions.assertSame;

import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

class SharedTopicLookupsTest {
  private final SharedTopicLookups lookUps = new SharedTopicLookups();

  private Object get(String topic, long now) {
    return lookUps.getOrStart(topic, now, CompletableFuture::new);
  }

  @Test
  void readers_of_one_topic_share_a_recent_lookup() {
    assertSame(get("orders", 0), get("orders", SHARING_WINDOW_NANOS - 1));
  }

  @Test
  void another_topic_gets_its_own_lookup() {
    assertNotSame(get("orders", 0), get("invoices", 0));
  }

  @Test
  void an_expired_lookup_is_not_shared_even_if_it_is_still_pending_and_was_just_used() {
    Object first = get("orders", 0);
    get("orders", SHARING_WINDOW_NANOS - 1);

    assertNotSame(first, get("orders", SHARING_WINDOW_NANOS));
  }
}
