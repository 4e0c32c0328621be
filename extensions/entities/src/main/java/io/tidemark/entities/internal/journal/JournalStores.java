package io.tidemark.entities.internal.journal;

import akka.actor.ActorRef;
import akka.actor.typed.ActorSystem;
import akka.actor.typed.DispatcherSelector;
import akka.actor.typed.Extension;
import akka.actor.typed.ExtensionId;
import com.typesafe.config.Config;
import io.tidemark.client.TidemarkClient;
import io.tidemark.cluster.Tidemark;
import io.tidemark.cluster.internal.hosting.NodeJournal;
import io.tidemark.cluster.internal.node.Node;
import io.tidemark.internal.dispatch.ApplicationDispatcher;
import io.tidemark.internal.dispatch.ElasticThreadPool;
import io.tidemark.internal.dispatch.FailureCauses;
import io.tidemark.internal.dispatch.PerEntitySequencer;
import io.tidemark.internal.entityjournal.JournalCommand;
import io.tidemark.internal.entityjournal.JournalPartitions;
import io.tidemark.internal.entityjournal.JournalTopic;
import io.tidemark.internal.entityjournal.store.EntityIncarnation;
import io.tidemark.internal.entityjournal.store.EventStore;
import io.tidemark.internal.entityjournal.store.SnapshotStore;
import io.tidemark.internal.entityjournal.store.StateStore;
import io.tidemark.internal.protocol.TopicName;
import io.tidemark.internal.settings.SettingsReader;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.function.Function;
import java.util.stream.IntStream;

/**
 * Holds what the persistence plugins and queries of one replicated journal share within an actor
 * system: the stores for events, snapshots and durable state, and the threads for the application's
 * serializers.
 *
 * <p>A journal is identified by the configuration block that contains its plugins, by default
 * {@code tidemark.entities}, and has its own topic. Akka may create a plugin before the Tidemark
 * node runs. The first use therefore starts the node in the background, and operations passed to
 * {@code call} wait for it without blocking a thread.
 */
public final class JournalStores {
  /**
   * Marks the durable state that holds a projection's offset. The prefix is followed by the
   * projection's name in the persistence ID, and by its entity type in the tag.
   */
  public static final String PROJECTION_PREFIX = "tidemark-projection|";

  public static final String DEFAULT_BLOCK = "tidemark.entities";

  /** The stores on a node that has started. */
  public record Started(
      TidemarkClient client,
      JournalPartitions streams,
      EventStore events,
      SnapshotStore snapshots,
      StateStore states) {}

  private record All(Map<String, JournalStores> byBlock) implements Extension {}

  private static final class Id extends ExtensionId<All> {
    private static final Id INSTANCE = new Id();

    @Override
    public All createExtension(ActorSystem<?> system) {
      SingleNodeEntityShutdown.atShutdown(system);
      return new All(new ConcurrentHashMap<>());
    }
  }

  private final ActorSystem<?> system;
  private final String block;
  private final LocalWriteTracker writes = new LocalWriteTracker();
  private final JournalTopic journal;
  private final ElasticThreadPool pool;
  private final Executor serializers;
  private final Map<ActorRef, EntityIncarnation> incarnations = new ConcurrentHashMap<>();
  private final Map<String, ProjectionSlot> projections = new ConcurrentHashMap<>();
  private final CompletableFuture<Started> started;

  private JournalStores(ActorSystem<?> system, String block) {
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

  static JournalTopic journalOf(Config config, String block) {
    String path = (config.hasPath(block + ".partitions") ? block : DEFAULT_BLOCK) + ".partitions";
    List<String> allowed =
        IntStream.rangeClosed(1, JournalTopic.MAX_PARTITIONS)
            .filter(count -> JournalTopic.MAX_PARTITIONS % count == 0)
            .mapToObj(Integer::toString)
            .toList();
    int partitions = Integer.parseInt(new SettingsReader(config).oneOf(path, allowed));
    String topic = TopicName.JOURNAL + (block.equals(DEFAULT_BLOCK) ? "" : "." + block);
    String problem = TopicName.problemOf(topic);
    if (problem != null) {
      throw new IllegalArgumentException("Rename the settings %s: %s".formatted(block, problem));
    }
    return new JournalTopic(topic, partitions);
  }

  private Started start() {
    TidemarkClient client = Tidemark.get(system).client();
    NodeJournal streams = Node.of(system).journals().of(journal);
    RecoveryPermitsMailbox.exempt(system, streams::stalledRecoveries);
    return new Started(
        client,
        streams,
        new EventStore(streams),
        new SnapshotStore(streams),
        new StateStore(streams));
  }

  public static JournalStores of(ActorSystem<?> system) {
    return of(system, DEFAULT_BLOCK);
  }

  /**
   * @param path the journal's configuration block, or the ID of one of its plugins. A plugin ID
   *     without one of the standard suffixes counts as a block of its own
   */
  public static JournalStores of(ActorSystem<?> system, String path) {
    return Id.INSTANCE
        .apply(system)
        .byBlock()
        .computeIfAbsent(blockOf(path), it -> new JournalStores(system, it));
  }

  static String blockOf(String pluginId) {
    return pluginId.replaceFirst(
        "\\.(journal|snapshot-store|state-store|query|query-after-migration)$", "");
  }

  public ActorSystem<?> system() {
    return system;
  }

  public String block() {
    return block;
  }

  public JournalTopic journal() {
    return journal;
  }

  /** Returns the ID of the journal plugin, whose configuration defines the event adapters. */
  public String journalPluginId() {
    return block + ".journal";
  }

  /** For the application's serializers and event adapters, which may block. */
  public Executor serializers() {
    return serializers;
  }

  /** Runs the application's handlers, and completes each stage that the application gets. */
  public ElasticThreadPool pool() {
    return pool;
  }

  public ProjectionSlot projectionSlot(String name) {
    return projections.computeIfAbsent(name, absent -> new ProjectionSlot());
  }

  LocalWriteTracker writes() {
    return writes;
  }

  /**
   * Returns the write state of each running persistent actor, which the journal plugin maintains.
   */
  Map<ActorRef, EntityIncarnation> incarnations() {
    return incarnations;
  }

  /** See {@link EntityIncarnation#since}. */
  long since(ActorRef actor, String persistenceId) {
    EntityIncarnation known = incarnations.get(actor);
    return known != null && known.persistenceId().equals(persistenceId)
        ? known.since()
        : JournalCommand.ANY;
  }

  /** Runs the call on {@link #serializers}. */
  <T> CompletionStage<T> callAsync(Function<Started, CompletionStage<T>> call) {
    return unwrapped(started.thenComposeAsync(call, serializers));
  }

  /**
   * Runs an operation on {@link #serializers}, after the entity's earlier operations in the given
   * sequencer.
   */
  public <T> CompletionStage<T> call(
      PerEntitySequencer order, String persistenceId, Function<Started, CompletionStage<T>> call) {
    return unwrapped(order.run(persistenceId, () -> callAsync(call)));
  }

  /**
   * Like the ordered {@code call}, but without a thread switch, for a call that starts with none of
   * the application's code.
   */
  <T> CompletionStage<T> read(
      PerEntitySequencer order, String persistenceId, Function<Started, CompletionStage<T>> call) {
    return unwrapped(order.run(persistenceId, () -> started.thenCompose(call)));
  }

  /** Runs an operation as soon as the node has started, and unwraps the cause of a failure. */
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
            result.completeExceptionally(FailureCauses.cause(failure));
          }
        });
    return result;
  }

  /** Whether the plugin's queries leave out migrated events. */
  public static boolean isAfterMigration(String pluginId) {
    return pluginId.endsWith(".query-after-migration");
  }
}
