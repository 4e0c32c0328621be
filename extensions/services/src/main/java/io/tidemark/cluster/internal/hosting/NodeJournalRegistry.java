package io.tidemark.cluster.internal.hosting;

import akka.actor.typed.ActorSystem;
import akka.actor.typed.DispatcherSelector;
import io.tidemark.cluster.internal.NodeContext;
import io.tidemark.cluster.internal.NodeObserver;
import io.tidemark.cluster.internal.TidemarkSettings;
import io.tidemark.internal.broker.access.BrokerApi;
import io.tidemark.internal.entityjournal.JournalTopic;
import io.tidemark.internal.metadata.MetadataImage;
import io.tidemark.internal.protocol.PartitionId;
import io.tidemark.internal.protocol.TopicName;
import io.tidemark.internal.supervision.BackgroundFailures;
import io.tidemark.internal.text.EscapingLogger;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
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
  private final Map<JournalTopic, NodeJournal> journals = new ConcurrentHashMap<>();
  private final Set<String> hostedTopics = ConcurrentHashMap.newKeySet();

  /** Creates a registry that hosts no journals yet. */
  NodeJournalRegistry(NodeContext node, StandbyHost standbys) {
    this.system = node.system();
    this.settings = node.settings();
    this.broker = node.broker();
    this.standbys = standbys;
    this.registered = node.registered();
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
              }
            });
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
