package io.tidemark.internal.backup.archive.store;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.typesafe.config.ConfigFactory;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class BoundedListingTest {
  private static final int MAX_BYTES = 1_000;

  @TempDir Path directory;

  private List<String> listHundredNames(int limit) {
    ObjectStore store = ObjectStores.open(directory.toString(), ConfigFactory.empty());
    var listing = new BoundedListing(store, "orders/", "", limit, MAX_BYTES);
    for (int i = 199; i >= 100; i--) {
      listing.add("orders/" + i);
    }
    return listing.names();
  }

  @Test
  void a_listing_fails_as_soon_as_it_exceeds_its_share_of_the_heap() {
    assertThatThrownBy(() -> listHundredNames(Integer.MAX_VALUE))
        .isInstanceOf(ObjectStoreException.class)
        .hasMessageContainingAll("orders", "at least 12 entries");
  }

  @Test
  void names_beyond_the_requested_number_do_not_count_against_the_heap() {
    assertThat(listHundredNames(2)).containsExactly("orders/100", "orders/101");
  }
}
