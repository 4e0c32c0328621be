package io.tidemark.entities.internal.journal;

import static org.assertj.core.api.Assertions.assertThat;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import io.tidemark.cluster.internal.hosting.PartitionCount;
import java.io.IOException;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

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

  @Test
  void a_number_in_the_reference_conf_of_another_library_counts_as_named(@TempDir Path library)
      throws IOException {
    Files.writeString(
        library.resolve("reference.conf"), "tidemark.entities.journal.partitions = 4");
    URL[] classPath = {library.toUri().toURL()};

    try (URLClassLoader loader = new URLClassLoader(classPath, getClass().getClassLoader())) {
      Config config = ConfigFactory.load(loader);

      assertThat(
              JournalPluginSettings.of(config, JournalPluginSettings.DEFAULT_PLUGIN).partitions())
          .isEqualTo(new PartitionCount.Named(4));
    }
  }
}
