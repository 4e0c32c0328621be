package io.tidemark.cluster.internal.hosting;

import akka.actor.typed.ActorSystem;
import akka.actor.typed.DispatcherSelector;
import io.tidemark.cluster.internal.NodeContext;
import io.tidemark.cluster.internal.NodeObserver;
import io.tidemark.cluster.internal.TidemarkSettings;
import io.tidemark.common.JournalException;
import io.tidemark.internal.broker.access.BrokerApi;
import io.tidemark.internal.entityjournal.JournalTopic;
import io.tidemark.internal.metadata.MetadataImage;
import io.tidemark.internal.metadata.TopicImage;
import io.tidemark.internal.protocol.PartitionId;
import io.tidemark.internal.protocol.TopicName;
import io.tidemark.internal.supervision.BackgroundFailures;
import io.tidemark.internal.text.EscapingLogger;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Predicate;
import org.slf4j.Logger;

/**
 * Keeps one {@link NodeJournal}, the object through which this node reads, writes and serves a
 * replicated journal, for each such journal in the cluster. This class is thread-safe.
 *
 * <p>The controller may make any node with a replica the leader of a journal partition. This class
 * therefore watches the metadata and starts the actors that serve requests for every journal whose
 * topic exists, even if the application on this node never uses it.
 */
public final class NodeJournalRegistry implements NodeObserver {
  private static final Logger LOG = EscapingLogger.of(NodeJournalRegistry.class);

  private final ActorSystem<?> system;
  private final TidemarkSettings settings;
  private final BrokerApi broker;
  private final StandbyHost standbys;
  private final CompletionStage<?> registered;
  private final Predicate<MetadataImage> isRegistered;
  private final Map<JournalTopic, NodeJournal> journals = new ConcurrentHashMap<>();
  private final Set<String> hostedTopics = ConcurrentHashMap.newKeySet();

  /** The number of partitions of each journal, by topic, which is pending until it is final. */
  private final Map<String, CompletableFuture<Integer>> storedPartitions =
      new ConcurrentHashMap<>();

  /** Creates a registry that hosts no journals yet. */
  NodeJournalRegistry(NodeContext node, StandbyHost standbys) {
    this.system = node.system();
    this.settings = node.settings();
    this.broker = node.broker();
    this.standbys = standbys;
    this.registered = node.registered();
    this.isRegistered = image -> node.metadata().isRegistered(image);
  }

  /**
   * Returns this node's {@link NodeJournal} for the topic, creating that object on first use. Its
   * requests fail if the topic already exists with a different number of partitions.
   */
  public NodeJournal of(JournalTopic journal) {
    return journals.computeIfAbsent(
        journal,
        it -> new NodeJournal(it, system, settings, broker, standbys, () -> ensureHosted(it)));
  }

  /**
   * Returns a stage that completes with the journal as it is stored, as soon as its topic exists.
   * This method does not create the topic, because a cluster with a journal accepts no restore.
   */
  public CompletionStage<JournalTopic> whenStored(String topic) {
    // Switch threads, so that the callers' operations do not delay the metadata's other observers.
    return storedPartitionsOf(topic)
        .thenApplyAsync(count -> new JournalTopic(topic, count), system.executionContext());
  }

  /**
   * Creates the journal's topic unless it exists, and returns the journal as it is stored, which
   * may have another number of partitions. The stage waits through any outage.
   */
  public CompletionStage<JournalTopic> createIfMissing(JournalTopic journal) {
    ensureHosted(journal);
    return whenStored(journal.topic());
  }

  /**
   * Like {@link #createIfMissing}, but waits only as long as any request to a journal does. It
   * therefore waits for a restore, and fails with a {@link JournalException} that gives the reason
   * after a timeout or when the node stops.
   */
  public CompletionStage<JournalTopic> createIfMissingWithTimeout(JournalTopic journal) {
    CompletableFuture<JournalTopic> stored = createIfMissing(journal).toCompletableFuture();
    // The metadata usually comes first, so an unavailable first partition delays no other.
    of(journal)
        .readPartitionCount()
        .whenComplete(
            (count, failure) -> {
              if (failure == null) {
                storedPartitionsOf(journal.topic()).complete(count);
              } else {
                stored.completeExceptionally(failure);
              }
            });
    return stored;
  }

  private CompletableFuture<Integer> storedPartitionsOf(String topic) {
    return storedPartitions.computeIfAbsent(topic, _ -> new CompletableFuture<>());
  }

  /** Returns the journal in this topic, or empty if the topic is missing or is not a journal's. */
  public Optional<NodeJournal> find(String topic) {
    return Optional.ofNullable(broker.image().topicsByName().get(topic))
        .filter(it -> TopicName.isJournalTopic(topic))
        .map(it -> of(new JournalTopic(topic, it.partitions())));
  }

  /** Returns all journals that this node's metadata lists, whether or not it has used them. */
  public List<NodeJournal> all() {
    return broker.image().topicsByName().keySet().stream()
        .flatMap(topic -> find(topic).stream())
        .toList();
  }

  /** Returns the partitions of all journals. */
  public List<PartitionId> partitions() {
    return journals.values().stream().flatMap(it -> it.partitions().stream()).distinct().toList();
  }

  @Override
  public void onMetadataChanged(MetadataImage image) {
    image
        .topicsByName()
        .forEach(
            (name, topic) -> {
              if (TopicName.isJournalTopic(name)) {
                ensureHosted(new JournalTopic(name, topic.partitions()));
                if (isPartitionCountFinal(topic, image)) {
                  storedPartitionsOf(name).complete(topic.partitions());
                }
              }
            });
  }

  /**
   * Returns whether a journal's topic will keep its number of partitions. A journal cannot be
   * deleted, but a node may see outdated metadata until it has registered, and an unfinished
   * restore can be cancelled.
   */
  private boolean isPartitionCountFinal(TopicImage topic, MetadataImage image) {
    // A topic enters the metadata before its partitions do.
    return topic.partitions() > 0
        && isRegistered.test(image)
        && !image.backups().isClosedForRestore()
        && !image.backups().isDownloading(topic.id());
  }

  /**
   * Starts the journal's standbys in the background once this node has registered, unless an
   * earlier call has arranged that.
   */
  private void ensureHosted(JournalTopic journal) {
    if (hostedTopics.add(journal.topic())) {
      registered
          .thenRunAsync(
              () -> of(journal).startHosting(),
              system
                  .dispatchers()
                  .lookup(DispatcherSelector.fromConfig("tidemark.blocking-dispatcher")))
          .exceptionally(
              failure -> {
                LOG.error(
                    "Node {} cannot start its replicas of {}; restart it",
                    settings.brokerId(),
                    journal.topic(),
                    failure);
                BackgroundFailures.get(system)
                    .report(
                        "The journal " + journal.topic(),
                        "it has not started; restart the node: " + failure);
                return null;
              });
    }
  }
}
