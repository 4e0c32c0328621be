package io.tidemark.entities;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import akka.actor.testkit.typed.javadsl.ActorTestKit;
import akka.actor.typed.javadsl.Behaviors;
import akka.cluster.sharding.typed.javadsl.Entity;
import akka.cluster.sharding.typed.javadsl.EntityTypeKey;
import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import io.tidemark.cluster.PartitionSharding;
import io.tidemark.internal.settings.ModuleSettingsChecks;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Sharded actors need a downing provider or fast failover, and the application chooses which. */
class DowningChoiceTest {
  private static final String PATH = "akka.cluster.downing-provider-class";
  private static final String OWN = PATH + " = com.example.OwnProvider\n";
  private static final String EMPTY = PATH + " = \"\"\n";
  private static final String NODE = "include required(classpath(\"tidemark-node.conf\"))\n";
  private static final String JOURNAL = "include required(classpath(\"tidemark-journal.conf\"))\n";
  private static final String FAILOVER =
      "include required(classpath(\"tidemark-failover.conf\"))\n";

  @ParameterizedTest
  @ValueSource(strings = {NODE, NODE + JOURNAL, NODE + FAILOVER, NODE + JOURNAL + FAILOVER})
  void the_includes_keep_the_applications_provider_wherever_it_is_set(
      String includes, @TempDir Path directory) throws IOException {
    Path file = Files.writeString(directory.resolve("cluster.conf"), OWN);
    String includeOwn = "include required(url(\"%s\"))\n".formatted(file.toUri());
    Config own = ConfigFactory.parseString(OWN);
    Config ours = ConfigFactory.parseString(includes);

    assertThat(
            List.of(
                load(OWN + includes),
                load(includes + OWN),
                load(includeOwn + includes),
                ConfigFactory.load(ours.withFallback(own)),
                // System properties are merged in this way.
                ConfigFactory.load(own.withFallback(ours))))
        .allSatisfy(
            config -> {
              assertThat(config.getString(PATH)).isEqualTo("com.example.OwnProvider");
              checkAsAtStartup(config);
            });
  }

  @ParameterizedTest
  @ValueSource(strings = {NODE + JOURNAL, EMPTY + NODE + JOURNAL, NODE + JOURNAL + EMPTY})
  void the_journals_include_is_rejected_without_a_provider_or_fast_failover(String settings) {
    assertNamesBothChoices(() -> checkAsAtStartup(load(settings)));
  }

  @ParameterizedTest
  @ValueSource(strings = {NODE, NODE + FAILOVER, NODE + JOURNAL + FAILOVER})
  void no_provider_is_needed_with_fast_failover_or_without_the_journals_include(String settings) {
    assertThat(load(settings).getString(PATH)).isEmpty();
    assertThatCode(() -> checkAsAtStartup(load(settings))).doesNotThrowAnyException();
  }

  @Test
  void no_shard_type_starts_without_a_provider_or_fast_failover() {
    String loopback = "akka.remote.artery.canonical { hostname = \"127.0.0.1\", port = 0 }";
    ActorTestKit kit = ActorTestKit.create(load(NODE + loopback));
    try {
      EntityTypeKey<String> type = EntityTypeKey.create(String.class, "orders");
      var entity = Entity.of(type, context -> Behaviors.<String>empty());
      PartitionSharding orders = PartitionSharding.of(kit.system(), "orders", 1);

      assertNamesBothChoices(() -> orders.initPerPartition(type, partition -> Behaviors.empty()));
      assertNamesBothChoices(() -> orders.initByKey(entity));
      assertNamesBothChoices(() -> JournalSharding.init(kit.system(), entity));
    } finally {
      kit.shutdownTestKit();
    }
  }

  private static void assertNamesBothChoices(ThrowingCallable start) {
    assertThatIllegalArgumentException()
        .isThrownBy(start)
        .withMessageContainingAll("SplitBrainResolverProvider", FAILOVER.strip());
  }

  private static Config load(String settings) {
    return ConfigFactory.load(ConfigFactory.parseString(settings));
  }

  private static void checkAsAtStartup(Config config) {
    ModuleSettingsChecks.run(config, DowningChoiceTest.class.getClassLoader());
  }
}
