package io.tidemark.simulation.spin;

import io.tidemark.common.ErrorCode;
import io.tidemark.internal.metadata.TimestampRules;
import io.tidemark.internal.metadata.TopicRestoreState;
import io.tidemark.internal.partition.model.PartitionView;
import io.tidemark.internal.partition.model.ReplicaTopicConfig;
import io.tidemark.internal.protocol.metadata.PartitionState;
import io.tidemark.internal.protocol.replica.FetchRequest;
import io.tidemark.internal.protocol.replica.FetchResponse;
import io.tidemark.internal.protocol.replica.Fetcher;
import io.tidemark.internal.record.RecordBatches;
import io.tidemark.internal.replication.leader.FollowerProgress;
import io.tidemark.simulation.spin.ReplayedReplica.SentFetch;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.LongSupplier;
import java.util.stream.Collectors;

/**
 * Performs the actions of {@code push.pml} on two real replicas of an internal topic. This class
 * plays the network and the controller, for which that model has no rules to compare.
 */
final class PushReplay implements TraceReplay.Cores {
  private static final List<Integer> BROKERS = List.of(0, 1);
  private static final int MAX_IN_TRANSIT = 2;
  private static final long BROKER_EPOCH = 1;
  private static final ReplicaTopicConfig INTERNAL_TOPIC =
      new ReplicaTopicConfig(
          /* minInsyncReplicas= */ 1,
          /* maxBatchBytes= */ 1 << 20,
          /* retentionBytes= */ ReplicaTopicConfig.UNLIMITED,
          /* retentionMs= */ ReplicaTopicConfig.UNLIMITED,
          TimestampRules.withFutureLimit(ReplicaTopicConfig.UNLIMITED),
          /* internal= */ true,
          /* compaction= */ null);

  /** A response or a push on its way to the sender of the fetch. */
  private record InTransit(SentFetch fetch, FetchResponse response) {
    int receiver() {
      return other(fetch.leader());
    }
  }

  private final List<ReplayedReplica> replicas;
  private final List<InTransit> network = new ArrayList<>();
  private SentFetch lateFetch;
  private List<Integer> isr = BROKERS;
  private int leader = 0;
  private int leaderEpoch = 1;
  private int partitionEpoch;

  PushReplay(LongSupplier clock) {
    replicas = BROKERS.stream().map(id -> new ReplayedReplica(id, clock)).toList();
  }

  @Override
  public void perform(String action, int process, int peer) {
    switch (action) {
      case "LEARN" -> replicas.get(process).applyView(viewFor(process));
      case "PRODUCE" -> replicas.get(process).produce();
      case "FLUSH" -> replicas.get(process).flush();
      case "PUSH_HIGH_WATERMARK" -> replicas.get(process).pushHighWatermark();
      case "FETCH" -> deliver(replicas.get(process).lastFetch().orElseThrow());
      case "RETRY_FETCH" -> replicas.get(process).expireTimeouts();
      case "DELAY_FETCH" -> lateFetch = replicas.get(process).lastFetch().orElseThrow();
      case "LATE_FETCH" -> deliver(lateFetch);
      case "ELECT" -> {
        leader = process;
        leaderEpoch++;
        partitionEpoch++;
      }
      case "FENCE" -> {
        isr = List.of(other(process));
        partitionEpoch++;
      }
      case "RESTART" -> replicas.get(process).restart();
      case "RECEIVE" -> {
        InTransit message = removeFromNetwork(process);
        replicas.get(message.receiver()).receive(message.fetch(), message.response());
      }
      case "LOSE" -> removeFromNetwork(process);
      default -> throw new IllegalArgumentException("unknown action " + action);
    }
  }

  private static int other(int broker) {
    return 1 - broker;
  }

  private PartitionView viewFor(int broker) {
    var state =
        new PartitionState(
            BROKERS,
            isr,
            /* elr= */ List.of(),
            leader,
            leaderEpoch,
            partitionEpoch,
            /* recovering= */ false);
    int peerId = other(broker);
    var peer =
        new PartitionView.Peer(BROKER_EPOCH, /* eligible= */ isr.contains(peerId), /* rack= */ "");
    return new PartitionView(
        ReplayedController.PARTITION,
        state,
        BROKER_EPOCH,
        /* rack= */ "",
        INTERNAL_TOPIC,
        Map.of(peerId, peer),
        TopicRestoreState.NONE);
  }

  /**
   * Delivers a fetch. As in the model, errors are lost, and so is what the network has no room for.
   */
  private void deliver(SentFetch fetch) {
    replicas
        .get(fetch.leader())
        .serve(
            fetch.request(),
            response -> {
              if (response.error() == ErrorCode.NONE && network.size() < MAX_IN_TRANSIT) {
                network.add(new InTransit(fetch, response));
              }
            });
  }

  /** Removes the message of one of the network's processes, which come after the brokers'. */
  private InTransit removeFromNetwork(int process) {
    return network.remove(process - BROKERS.size());
  }

  @Override
  public String describe() {
    return BROKERS.stream().map(id -> describeReplica(id) + " | ").collect(Collectors.joining())
        + "network:"
        + network.stream().map(this::describeMessage).collect(Collectors.joining());
  }

  private String describeReplica(int broker) {
    ReplayedReplica replica = replicas.get(broker);
    FollowerProgress progress = replica.core().followers().get(other(broker));
    return "%s writing=%s acknowledged=%s rejected=%s%s"
        .formatted(
            replica.describe(),
            replica.recordsInFlight(),
            progress == null ? 0 : Math.max(0, progress.endOffset()),
            replica.core().rejectedBatches(),
            replica.lastFetch().map(fetch -> describeFetch(fetch.request())).orElse(""));
  }

  private static String describeFetch(FetchRequest fetch) {
    long ackOffset = ((Fetcher.Follower) fetch.fetcher()).ackOffset();
    return " fetch=%s ack=%s urgent=%s"
        .formatted(fetch.fetchOffset(), ackOffset, fetch.maxWaitMs() == 0 ? 1 : 0);
  }

  private String describeMessage(InTransit message) {
    boolean answersLastFetch =
        replicas
            .get(message.receiver())
            .lastFetch()
            .filter(last -> last.sender().equals(message.fetch().sender()))
            .filter(last -> last.requestId() == message.fetch().requestId())
            .isPresent();
    FetchResponse response = message.response();
    return " (to=%s last=%s hw=%s%s)"
        .formatted(
            message.receiver(),
            answersLastFetch ? 1 : 0,
            response.highWatermark(),
            describeContent(response));
  }

  private static String describeContent(FetchResponse response) {
    FetchResponse.Diverging diverging = response.diverging();
    if (diverging != null) {
      return " diverging=%s@%s".formatted(diverging.epoch(), diverging.endOffset());
    }
    return RecordBatches.parse(response.records()).stream()
        .map(batch -> " record=%s@%s".formatted(batch.leaderEpoch(), batch.baseOffset()))
        .collect(Collectors.joining());
  }
}
