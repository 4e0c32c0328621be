package io.tidemark.testkit.internal.nodes;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.typesafe.config.ConfigFactory;
import io.tidemark.testkit.Counter;
import io.tidemark.testkit.TidemarkProcesses;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ApplicationLaunchSpecTest {
  @Test
  void settings_including_lists_and_nested_objects_are_converted_to_system_properties() {
    assertEquals(
        List.of("-Da.0=x y", "-Da.1.b.c=2", "-Dd=5 s", "-De./f=5 s"),
        ApplicationLaunchSpec.toSystemProperties(
            ConfigFactory.parseString("a = [x y, {b.c = 2}], d = 5 s, e.\"/f\" = ${d}")));
  }

  @ParameterizedTest
  @CsvSource({
    "shop.nodes = [], cannot be a system property",
    "shop.\"a.b\" = 1, cannot be a system property",
    "tidemark.broker.id = 7, The test kit sets tidemark.broker.id",
    "tidemark.ports.client = 7000, The test kit sets tidemark.ports.client",
    "tidemark.replication.nonsense = 1, is not a setting"
  })
  void a_setting_that_would_have_no_effect_is_rejected(String setting, String expected) {
    TidemarkProcesses nodes = TidemarkProcesses.singleNode(Counter.class).withSettings(setting);

    String error = assertThrows(IllegalArgumentException.class, nodes::start).getMessage();

    assertTrue(error.contains(expected), error);
  }

  @Test
  void a_release_comes_first_on_the_class_path_and_must_exist(@TempDir Path release) {
    ApplicationLaunchSpec counter = ApplicationLaunchSpec.of(Counter.class);

    assertThat(counter.withRelease(release).classPath()).startsWith(release.toString());
    assertThrows(
        IllegalArgumentException.class, () -> counter.withRelease(release.resolve("v2.jar")));
  }

  static class InstanceMain {
    void main() {}
  }

  @Test
  void a_main_method_need_not_be_public_or_static_or_have_a_parameter() {
    assertEquals(InstanceMain.class, ApplicationLaunchSpec.of(InstanceMain.class).main());
  }

  @Test
  void a_class_without_main_is_rejected() {
    assertThrows(IllegalArgumentException.class, () -> TidemarkProcesses.threeNodes(String.class));
  }
}
