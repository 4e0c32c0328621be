package io.tidemark.simulation.spin;

import static org.assertj.core.api.Assertions.assertThat;

import io.tidemark.common.ErrorCode;
import io.tidemark.internal.controller.decision.ControllerEffect;
import io.tidemark.internal.controller.decision.MetadataBatchBuilder;
import io.tidemark.internal.controller.node.BrokerRegistration;
import io.tidemark.internal.controller.node.BrokerSessions;
import io.tidemark.internal.controller.partition.IsrAlteration;
import io.tidemark.internal.controller.partition.LogComparisonElections;
import io.tidemark.internal.metadata.BrokerFixtures;
import io.tidemark.internal.metadata.MetadataImage;
import io.tidemark.internal.metadata.RegisteredBroker;
import io.tidemark.internal.metadata.TopicRestoreState;
import io.tidemark.internal.partition.ScenarioTopics;
import io.tidemark.internal.partition.model.PartitionView;
import io.tidemark.internal.partition.model.ReplicaTopicConfig;
import io.tidemark.internal.protocol.PartitionId;
import io.tidemark.internal.protocol.controller.ControllerRequest;
import io.tidemark.internal.protocol.controller.ControllerRequest.AlterPartition;
import io.tidemark.internal.protocol.controller.ReplicaLogEnd;
import io.tidemark.internal.protocol.metadata.MetadataRecord;
import io.tidemark.internal.protocol.metadata.PartitionState;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.TimeUnit;

/** Runs the controller's real decisions for the model's one partition, without a quorum. */
final class ReplayedController {
  static final PartitionId PARTITION = new PartitionId(new UUID(1, 1), 0);
  static final List<Integer> BROKERS = List.of(0, 1, 2);

  private static final int MIN_ISR = 2;
  private static final int MAX_MESSAGE_BYTES = 1 << 20;
  private static final long SESSION_TIMEOUT_NANOS = TimeUnit.SECONDS.toNanos(1);
  private static final long AFTER_ALL_TIMEOUTS = TimeUnit.HOURS.toNanos(1);

  /** The clock stands still, so that brokers are fenced only when the trace says so. */
  private static final long NOW = 0;

  private final MetadataBatchBuilder metadata = new MetadataBatchBuilder(MetadataImage.EMPTY);
  private final BrokerRegistration registration =
      new BrokerRegistration(new BrokerSessions(SESSION_TIMEOUT_NANOS, NOW));

  /**
   * Reports from before a restart or an election are kept, because an election must ignore them.
   */
  private final List<ReplicaLogEnd> reportedLogs = new ArrayList<>();

  ReplayedController() {
    for (int broker : BROKERS) {
      register(broker, /* lostLogs= */ List.of());
      unfence(broker);
    }
    metadata.add(
        new MetadataRecord.TopicCreated(
            "model", PARTITION.topicId(), Map.of("min-insync-replicas", String.valueOf(MIN_ISR))));
    PartitionState initial =
        new PartitionState(
            BROKERS,
            /* isr= */ BROKERS,
            /* elr= */ List.of(),
            /* leader= */ 0,
            /* leaderEpoch= */ 1,
            /* partitionEpoch= */ 0,
            /* recovering= */ false);
    metadata.add(new MetadataRecord.PartitionChanged(PARTITION, initial));
  }

  PartitionState state() {
    return metadata.image().partition(PARTITION);
  }

  /** Returns the current metadata as this broker's replica receives it. */
  PartitionView viewFor(int broker) {
    Map<Integer, PartitionView.Peer> peers = new HashMap<>();
    for (RegisteredBroker peer : metadata.image().brokers().values()) {
      if (peer.id() != broker) {
        peers.put(peer.id(), new PartitionView.Peer(peer.epoch(), peer.isEligible(), peer.rack()));
      }
    }
    ReplicaTopicConfig topic = ScenarioTopics.keepingAll(MIN_ISR, MAX_MESSAGE_BYTES);
    return new PartitionView(
        PARTITION,
        state(),
        brokerEpoch(broker),
        /* rack= */ "",
        topic,
        peers,
        TopicRestoreState.NONE);
  }

  private long brokerEpoch(int broker) {
    return metadata.image().brokers().get(broker).epoch();
  }

  /** Registers a new process of this broker, which has kept its data directory. */
  void register(int broker, List<PartitionId> lostLogs) {
    UUID incarnation = new UUID(broker, metadata.image().nextOffset());
    UUID directory = new UUID(1, broker);
    ControllerRequest.RegisterBroker request =
        BrokerFixtures.registration(
            broker,
            incarnation,
            directory,
            /* clusterId= */ null,
            "broker-" + broker,
            /* livenessPort= */ 0,
            /* rack= */ "",
            MAX_MESSAGE_BYTES,
            /* clean= */ true,
            lostLogs);
    assertThat(registration.register(request, metadata, NOW).error()).isEqualTo(ErrorCode.NONE);
  }

  /** Fences those of the brokers that are not fenced yet, in one step. */
  void fence(List<Integer> brokers) {
    Set<Integer> unfenced = new HashSet<>(brokers);
    unfenced.removeIf(broker -> metadata.image().brokers().get(broker).fenced());
    metadata.fence(unfenced, /* hasExpired= */ broker -> true);
    reportedLogs.removeIf(report -> brokers.contains(report.brokerId()));
  }

  void unfence(int broker) {
    metadata.add(new MetadataRecord.BrokerUnfenced(broker, brokerEpoch(broker)));
  }

  void handleProposal(AlterPartition proposal) {
    IsrAlteration.alter(proposal, metadata);
  }

  void reportLog(ReplicaLogEnd report) {
    reportedLogs.add(report);
  }

  /**
   * Starts an election, delivers the reported logs, and lets the wait for the others time out. The
   * model also elects without a live replica for which the controller would wait, so the silent
   * brokers are fenced meanwhile.
   */
  void elect() {
    List<Integer> silent =
        BROKERS.stream()
            .filter(it -> !metadata.image().requireBroker(it).fenced() && !hasReported(it))
            .toList();
    for (int broker : silent) {
      metadata.add(
          new MetadataRecord.BrokerFenced(broker, brokerEpoch(broker), /* expired= */ true));
    }
    LogComparisonElections elections =
        new LogComparisonElections(metadata.image(), SESSION_TIMEOUT_NANOS);
    List<ControllerEffect> ignoredEffects = new ArrayList<>();
    elections.advance(metadata, NOW, ignoredEffects);
    reportedLogs.forEach(report -> elections.handleLogEnd(report, metadata.image(), NOW));
    elections.advance(metadata, AFTER_ALL_TIMEOUTS, ignoredEffects);
    silent.forEach(this::unfence);
  }

  private boolean hasReported(int broker) {
    return reportedLogs.stream()
        .anyMatch(
            report ->
                report.brokerId() == broker
                    && report.brokerEpoch() == brokerEpoch(broker)
                    && report.partitionEpoch() == state().partitionEpoch());
  }
}
