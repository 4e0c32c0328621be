package io.tidemark.internal.controller.topic;

import static io.tidemark.internal.controller.decision.ControllerRejections.reject;

import io.tidemark.common.ErrorCode;
import io.tidemark.internal.controller.decision.MetadataBatchBuilder;
import io.tidemark.internal.metadata.MetadataImage;
import io.tidemark.internal.metadata.TopicConfig;
import io.tidemark.internal.metadata.TopicImage;
import io.tidemark.internal.protocol.TopicName;
import io.tidemark.internal.protocol.controller.ControllerRequest.CreateTopic;
import io.tidemark.internal.protocol.controller.ControllerRequest.HostState;
import io.tidemark.internal.protocol.controller.ControllerRequest.RemoveMachineType;
import io.tidemark.internal.protocol.controller.ControllerResponse;
import io.tidemark.internal.protocol.metadata.DeclaredRetention;
import io.tidemark.internal.protocol.metadata.MetadataRecord;
import io.tidemark.internal.protocol.metadata.ReplicaCount;
import io.tidemark.internal.protocol.metadata.StateMachineHosts;
import io.tidemark.internal.protocol.metadata.StateMachineHosts.Host;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Manages the topics that store replicated state machines and the entity journal, on the active
 * controller. Users do not create these topics themselves. Instead, a node tells the controller
 * when it starts a state machine type or the journal. This class then creates the topic if
 * necessary, as a compacted topic without retention limits or unclean elections, and records that
 * the node runs the type or journal. A state machine type can be removed only when no registered
 * node runs it.
 */
public final class StateTopicChanges {
  private static final ControllerResponse DONE = new ControllerResponse.Done(ErrorCode.NONE);

  /**
   * The default settings of these topics. They replace the configured topic defaults, which could
   * delete state or block its writes.
   */
  private static final Map<String, String> DEFAULTS =
      Map.of(
          TopicConfig.MIN_INSYNC_REPLICAS, "2",
          TopicConfig.CLEANUP_POLICY, "compact",
          TopicConfig.UNCLEAN_LEADER_ELECTION, "false",
          TopicConfig.RETENTION_BYTES, "unlimited",
          TopicConfig.RETENTION_TIME, "unlimited",
          TopicConfig.MAX_MESSAGE_BYTES, "1052672",
          TopicConfig.TIMESTAMP_TYPE, "CreateTime",
          // Do not validate timestamps against the leader's clock, which may be wrong.
          TopicConfig.TIMESTAMP_AFTER_MAX, "unlimited",
          TopicConfig.TIMESTAMP_BEFORE_MAX, "unlimited");

  private StateTopicChanges() {}

  /**
   * Records that a node runs a state machine type or the journal, and creates its topic if
   * necessary.
   */
  public static ControllerResponse registerHost(HostState request, MetadataBatchBuilder changes) {
    MetadataImage image = changes.image();
    String name = request.topic().name();
    Host host = request.host();
    if (!image.isRegistered(host)) {
      return reject(
          ErrorCode.STALE_BROKER_EPOCH,
          "this process of node %s is not registered",
          host.brokerId());
    }
    if (image.backups().restore().blocksWrites()) {
      return reject(ErrorCode.LEADER_NOT_AVAILABLE, "the cluster is being restored; try again");
    }
    if (!image.topicsByName().containsKey(name)) {
      ControllerResponse created = createTopic(request, changes);
      if (created.error() != ErrorCode.NONE) {
        return created;
      }
    }
    List<Host> hosts = new ArrayList<>(image.hostsOf(name));
    if (!hosts.contains(host)) {
      hosts.add(host);
      StateMachineHosts before = image.hosting(name);
      StateMachineHosts after =
          new StateMachineHosts(before.removals(), newer(before.newest(), host.retention()), hosts);
      changes.add(new MetadataRecord.HostingChanged(name, after));
      if (TopicName.isStateMachineTopic(name)) {
        setEventRetention(
            changes.image().requireTopic(name), after.retention().eventsMs(), changes);
      }
    }
    return DONE;
  }

  /**
   * Returns the declaration with the higher version, or the longer retention times of both if their
   * versions are equal.
   */
  private static DeclaredRetention newer(DeclaredRetention one, DeclaredRetention other) {
    if (one.version() == other.version()) {
      return one.max(other);
    }
    return one.version() > other.version() ? one : other;
  }

  private static ControllerResponse createTopic(HostState request, MetadataBatchBuilder changes) {
    CreateTopic requestedTopic = request.topic();
    Map<String, String> defaults = new TreeMap<>(requestedTopic.configs());
    defaults.putAll(DEFAULTS);
    // A state machine topic needs replicas on the requesting node, which may be the only one that
    // runs the type. The journal runs on every node as soon as its topic exists.
    int requiredBroker =
        TopicName.isStateMachineTopic(requestedTopic.name())
            ? request.host().brokerId()
            : NewPartitions.ANY_BROKER;
    return TopicCreation.create(
        new CreateTopic(
                requestedTopic.topicId(),
                requestedTopic.name(),
                requestedTopic.partitions(),
                requestedTopic.replicationFactor(),
                Map.of())
            .withWantedReplicas(ReplicaCount.MIN_FAULT_TOLERANT),
        defaults,
        requiredBroker,
        changes);
  }

  /**
   * Sets the topic's minimum compaction lag, so that events are kept for at least the given time.
   */
  private static void setEventRetention(
      TopicImage topic, long retentionMs, MetadataBatchBuilder changes) {
    Map<String, String> configs = new TreeMap<>(topic.configs());
    configs.put(TopicConfig.MIN_COMPACTION_LAG, String.valueOf(retentionMs));
    if (!configs.equals(topic.configs())) {
      changes.add(new MetadataRecord.TopicConfigured(topic.id(), configs));
    }
  }

  /**
   * Removes a state machine type and deletes its topic. The request is rejected if a node runs the
   * type.
   */
  public static ControllerResponse removeMachineType(
      RemoveMachineType request, MetadataBatchBuilder changes) {
    MetadataImage image = changes.image();
    if (image.deletedTopics().contains(request.topicId())) {
      return DONE;
    }
    String type = request.type();
    TopicImage topic = image.topicsByName().get(TopicName.MACHINES + type);
    if (topic == null || !topic.id().equals(request.topicId())) {
      return reject(ErrorCode.UNKNOWN_TOPIC_OR_PARTITION, "machine type '%s' does not exist", type);
    }
    String obstacle = obstacleToRemoval(topic.name(), image);
    if (obstacle != null) {
      return reject(
          ErrorCode.INVALID_REQUEST, "machine type '%s' cannot be removed: %s", type, obstacle);
    }
    int removals = image.hosting(topic.name()).removals() + 1;
    changes.add(new MetadataRecord.TopicDeleted(topic.id()));
    changes.add(
        new MetadataRecord.HostingChanged(
            topic.name(), new StateMachineHosts(removals, DeclaredRetention.NONE, List.of())));
    return DONE;
  }

  /** Returns why the state machine type's topic cannot be removed, or null if it can. */
  private static @Nullable String obstacleToRemoval(String topic, MetadataImage image) {
    if (topic.equals(TopicName.LOCKS)) {
      return "a caller may still hold a lock. 'tidemark release-lock' frees one";
    }
    if (image.backups().restore().running()) {
      return "a restore runs. Wait for its end";
    }
    if (image.hostings().values().stream().mapToInt(StateMachineHosts::removals).sum()
        >= StateMachineHosts.MAX_REMOVALS) {
      return "a cluster can remove types only %s times".formatted(StateMachineHosts.MAX_REMOVALS);
    }
    List<Integer> hosts = image.hostsOf(topic).stream().map(Host::brokerId).sorted().toList();
    if (hosts.isEmpty()) {
      return null;
    }
    return "the nodes %s have started it. Restart them without it, or remove those that are gone for good"
        .formatted(hosts);
  }
}
