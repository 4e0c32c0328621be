package io.tidemark.cluster.internal.hosting;

import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import org.junit.jupiter.api.Test;

class ServicesSettingsTest {
  @Test
  void an_invalid_value_is_reported_with_its_path_and_the_allowed_values() {
    Config wrong =
        ConfigFactory.parseString("tidemark.groups.offsets-retention = 59s")
            .withFallback(ConfigFactory.load());

    assertThatIllegalArgumentException()
        .isThrownBy(() -> ServicesSettings.from(wrong))
        .withMessage(
            "tidemark.groups.offsets-retention is 59000 ms; allowed: 60000 ms to 3153600000000 ms");
  }
}
