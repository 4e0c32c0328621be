package io.tidemark.entities;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import akka.actor.typed.ActorSystem;
import akka.stream.javadsl.Sink;
import akka.stream.javadsl.Source;
import io.tidemark.client.TidemarkAdmin;
import io.tidemark.common.IsolationLevel;
import io.tidemark.serialization.Deserializer;
import io.tidemark.testkit.TidemarkTestKit;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.extension.BeforeAllCallback;
import org.junit.jupiter.api.extension.ExtensionContext;

/**
 * One node with the replicated journal, for all test classes. Each test has entities of its own.
 */
public final class SharedNode implements BeforeAllCallback {
  static final String SETTINGS =
      """
      include required(classpath("tidemark-journal.conf"))
      akka.cluster.downing-provider-class = akka.cluster.sbr.SplitBrainResolverProvider
      akka.persistence.publish-plugin-commands = on
      akka.test.single-expect-default = 60s
      akka.actor.serializers.persistence-tck-test = "akka.persistence.TestSerializer"
      akka.actor.serialization-bindings."akka.persistence.TestPayload" = persistence-tck-test
      akka.actor.serializers.perf = "akka.persistence.journal.JournalPerfSpec$CmdSerializer"
      akka.actor.serialization-bindings."akka.persistence.journal.JournalPerfSpec$Cmd" = perf
      akka.projection.jdbc.dialect = h2-dialect
      akka.projection.jdbc.blocking-jdbc-dispatcher.thread-pool-executor.fixed-pool-size = 2
      akka.projection.restart-backoff { min-backoff = 10 ms, max-backoff = 100 ms }
      tidemark.entities.journal {
        event-adapters.twice = "io.tidemark.entities.Notebook$Twice"
        event-adapter-bindings."java.lang.Long" = twice
        event-adapters.interleaving = "io.tidemark.entities.MixedRecoveryTest$Interleaving"
        event-adapter-bindings."java.lang.Boolean" = interleaving
      }
      akka.actor.serializers.waiting = "io.tidemark.entities.JournalPluginTest$Waiting"
      akka.actor.serialization-bindings."io.tidemark.entities.JournalPluginTest$Secret" = waiting
      tenant.journal {
        journal-name = tenant, partitions = 1
        class = "io.tidemark.entities.internal.journal.JournalPlugin"
        event-adapters.calling = "io.tidemark.entities.JournalPluginTest$Calling"
        event-adapter-bindings."java.util.function.Supplier" = calling
      }
      tenant.snapshot-store = ${tidemark.entities.snapshot-store} { journal-name = tenant, partitions = 1 }
      tenant.state-store = ${tidemark.entities.state-store} { journal-name = tenant, partitions = 1 }
      tenant.query = ${tidemark.entities.query} { journal-name = tenant, partitions = 1, write-plugin = tenant.journal }
      copied-journal = ${tidemark.entities.journal} { event-adapter-bindings."java.lang.Integer" = twice }
      copied-snapshots = ${tidemark.entities.snapshot-store}
      copied.state-store = ${tidemark.entities.state-store}
      copied-query = ${tidemark.entities.query} { write-plugin = copied-journal }
      """;

  static TidemarkTestKit kit;
  static ActorSystem<Void> system;

  @Override
  public void beforeAll(ExtensionContext context) {
    startOnce();
  }

  /**
   * Starts the node unless it is running already. It runs until the JVM exits, because the tests of
   * two engines, Jupiter and ScalaTest, use it one after the other.
   */
  static synchronized ActorSystem<Void> startOnce() {
    if (system == null) {
      kit = TidemarkTestKit.singleNode().withSettings(SETTINGS).start();
      system = kit.node(1);
      Runtime.getRuntime().addShutdownHook(new Thread(kit::close));
    }
    return system;
  }

  public static <T> T result(CompletionStage<T> stage) {
    return stage.toCompletableFuture().orTimeout(90, TimeUnit.SECONDS).join();
  }

  static <T> List<T> all(Source<T, ?> source) {
    return result(source.runWith(Sink.seq(), system));
  }

  public static Throwable failureOf(CompletionStage<?> stage) {
    return assertThrows(CompletionException.class, () -> result(stage)).getCause();
  }

  public static void assertMessageContains(Throwable failure, String... parts) {
    for (String part : parts) {
      assertTrue(failure.getMessage().contains(part), failure::toString);
    }
  }

  public static List<String> awaitMessages(TidemarkTestKit nodes, String topic, int count) {
    return await()
        .atMost(Duration.ofSeconds(90))
        .until(
            () -> nodes.read(topic, Deserializer.string(), IsolationLevel.READ_COMMITTED),
            it -> it.size() >= count);
  }

  /** Runs a pass that may remove all deleted records. */
  static long compact(TidemarkTestKit nodes) {
    TidemarkAdmin admin = nodes.client().admin();
    result(admin.alterTopicConfigs("__journal", Map.of("min.compaction.lag.ms", "0"), List.of()));
    return result(admin.compact("__journal")).freedBytes();
  }
}
