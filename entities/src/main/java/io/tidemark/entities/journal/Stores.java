package io.tidemark.entities.journal;

import akka.actor.ActorRef;
import akka.actor.typed.ActorSystem;
import akka.actor.typed.DispatcherSelector;
import akka.actor.typed.Extension;
import akka.actor.typed.ExtensionId;
import com.typesafe.config.Config;
import io.tidemark.client.TidemarkClient;
import io.tidemark.client.internal.Failures;
import io.tidemark.cluster.Tidemark;
import io.tidemark.cluster.internal.Node;
import io.tidemark.cluster.internal.NodeJournal;
import io.tidemark.cluster.journal.EventStore;
import io.tidemark.cluster.journal.Incarnation;
import io.tidemark.cluster.journal.Journal;
import io.tidemark.cluster.journal.JournalCommand;
import io.tidemark.cluster.journal.SnapshotStore;
import io.tidemark.cluster.journal.StateStore;
import io.tidemark.cluster.journal.Streams;
import io.tidemark.dispatch.ApplicationDispatcher;
import io.tidemark.dispatch.ElasticPool;
import io.tidemark.dispatch.InOrder;
import io.tidemark.protocol.TopicName;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.function.Function;

/**
 * The stores of one journal, which is a block of settings with its plugins. The first use starts
 * the node, on a thread that may block.
 */
public final class Stores {
  /** Precedes a projection's name in the ID of its state, and its entity type in the tag. */
  public static final String PROJECTION_PREFIX = "tidemark-projection|";

  public static final String DEFAULT_BLOCK = "tidemark.entities";

  /** The stores on a node that has started. */
  public record Started(
      TidemarkClient client,
      Streams streams,
      EventStore events,
      SnapshotStore snapshots,
      StateStore states) {}

  private record All(Map<String, Stores> byBlock) implements Extension {}

  private static final class Id extends ExtensionId<All> {
    private static final Id INSTANCE = new Id();

    @Override
    public All createExtension(ActorSystem<?> system) {
      EntitiesFirst.atShutdown(system);
      return new All(new ConcurrentHashMap<>());
    }
  }

  private final ActorSystem<?> system;
  private final String block;
  private final Journal journal;
  private final ElasticPool pool;
  private final Executor serializers;
  private final Map<ActorRef, Incarnation> incarnations = new ConcurrentHashMap<>();
  private final Set<String> projections = ConcurrentHashMap.newKeySet();
  private final CompletableFuture<Started> started;

  private Stores(ActorSystem<?> system, String block) {
    this.system = system;
    this.block = block;
    this.journal = journalOf(system.settings().config(), block);
    this.pool = ApplicationDispatcher.pool(system);
    this.serializers = pool.newParallelLane();
    this.started =
        CompletableFuture.supplyAsync(
            this::start,
            system
                .dispatchers()
                .lookup(DispatcherSelector.fromConfig("tidemark.blocking-dispatcher")));
  }

  private static Journal journalOf(Config config, String block) {
    String path = (config.hasPath(block + ".partitions") ? block : DEFAULT_BLOCK) + ".partitions";
    int partitions = config.getInt(path);
    if (partitions < 1 || Journal.MAX_PARTITIONS % partitions != 0) {
      throw new IllegalArgumentException(
          "%s = %s; allowed: 1, 2, 4, 8 or 16".formatted(path, partitions));
    }
    String topic = TopicName.JOURNAL + (block.equals(DEFAULT_BLOCK) ? "" : "." + block);
    String problem = TopicName.problemOf(topic);
    if (problem != null) {
      throw new IllegalArgumentException("Rename the settings %s: %s".formatted(block, problem));
    }
    return new Journal(topic, partitions);
  }

  private Started start() {
    TidemarkClient client = Tidemark.get(system).client();
    NodeJournal streams = Node.of(system).journals().of(journal);
    PermitsMailbox.exempt(system, streams::stalledRecoveries);
    return new Started(
        client,
        streams,
        new EventStore(streams),
        new SnapshotStore(streams),
        new StateStore(streams));
  }

  public static Stores of(ActorSystem<?> system) {
    return of(system, DEFAULT_BLOCK);
  }

  /**
   * @param path a block, or the ID of one of its plugins. A plugin with another name is a block by
   *     itself
   */
  public static Stores of(ActorSystem<?> system, String path) {
    String block =
        path.replaceFirst(
            "\\.(journal|snapshot-store|state-store|query|query-after-migration)$", "");
    return Id.INSTANCE.apply(system).byBlock().computeIfAbsent(block, it -> new Stores(system, it));
  }

  public ActorSystem<?> system() {
    return system;
  }

  public String block() {
    return block;
  }

  public Journal journal() {
    return journal;
  }

  /** The plugin that has the event adapters. */
  public String journalPluginId() {
    return block + ".journal";
  }

  /** For the application's serializers and event adapters, which may block. */
  public Executor serializers() {
    return serializers;
  }

  /** Runs the application's handlers, and completes each stage that the application gets. */
  public ElasticPool pool() {
    return pool;
  }

  /** The names of those that this node has started. */
  public Set<String> projections() {
    return projections;
  }

  /** Of the running actors. The journal plugin adds and removes them. */
  Map<ActorRef, Incarnation> incarnations() {
    return incarnations;
  }

  /** See {@link Incarnation#since}. */
  long since(ActorRef actor, String persistenceId) {
    Incarnation known = incarnations.get(actor);
    return known != null && known.persistenceId().equals(persistenceId)
        ? known.since()
        : JournalCommand.ANY;
  }

  /** Runs the call on {@link #serializers}. */
  <T> CompletionStage<T> callAsync(Function<Started, CompletionStage<T>> call) {
    return unwrapped(started.thenComposeAsync(call, serializers));
  }

  /** Runs the call on {@link #serializers}, after the entity's earlier ones in this order. */
  public <T> CompletionStage<T> call(
      InOrder order, String persistenceId, Function<Started, CompletionStage<T>> call) {
    return unwrapped(order.run(persistenceId, () -> callAsync(call)));
  }

  /** Runs the call at once if the node has started. The stage fails with the call's own error. */
  public <T> CompletionStage<T> call(Function<Started, CompletionStage<T>> call) {
    return unwrapped(started.thenCompose(call));
  }

  private static <T> CompletionStage<T> unwrapped(CompletionStage<T> stage) {
    CompletableFuture<T> result = new CompletableFuture<>();
    stage.whenComplete(
        (value, failure) -> {
          if (failure == null) {
            result.complete(value);
          } else {
            result.completeExceptionally(Failures.cause(failure));
          }
        });
    return result;
  }

  /** Whether the plugin's queries leave out migrated events. */
  public static boolean isAfterMigration(String pluginId) {
    return pluginId.endsWith(".query-after-migration");
  }
}
