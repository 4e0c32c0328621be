package io.tidemark.entities.internal.journal;

import static org.assertj.core.api.Assertions.assertThat;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import io.tidemark.cluster.internal.hosting.PartitionCount;
import org.junit.jupiter.api.Test;

class JournalPluginSettingsTest {
  private static PartitionCount partitionsWith(String applicationSettings) {
    Config config = ConfigFactory.load(ConfigFactory.parseString(applicationSettings));
    return JournalPluginSettings.of(config, JournalPluginSettings.DEFAULT_PLUGIN).partitions();
  }

  @Test
  void a_journal_without_a_setting_is_created_with_the_default_and_accepts_any_stored_number() {
    PartitionCount partitions = partitionsWith("");

    assertThat(partitions.forNewTopic()).isEqualTo(16);
    assertThat(partitions.accepts(4)).isTrue();
  }

  @Test
  void a_setting_that_equals_the_default_still_rejects_another_stored_number() {
    PartitionCount partitions = partitionsWith("tidemark.entities.partitions = 16");

    assertThat(partitions.accepts(16)).isTrue();
    assertThat(partitions.accepts(4)).isFalse();
  }

  @Test
  void the_number_of_a_plugin_overrides_the_number_for_all_journals() {
    assertThat(partitionsWith("tidemark.entities { partitions = 8, journal.partitions = 2 }"))
        .isEqualTo(new PartitionCount.Named(2));
  }
}
