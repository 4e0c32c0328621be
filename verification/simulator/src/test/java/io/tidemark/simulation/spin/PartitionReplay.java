package io.tidemark.simulation.spin;

import io.tidemark.internal.protocol.metadata.PartitionState;
import io.tidemark.internal.protocol.replica.FetchRequest;
import io.tidemark.internal.protocol.replica.FetchResponse;
import io.tidemark.internal.protocol.replica.Fetcher;
import java.util.ArrayList;
import java.util.List;
import java.util.function.LongSupplier;
import java.util.stream.Collectors;

/** Performs the actions of {@code partition.pml} on three real replicas and the real controller. */
final class PartitionReplay implements TraceReplay.Cores {
  private static final int NOBODY = 3;

  private final ReplayedController controller = new ReplayedController();
  private final List<ReplayedReplica> replicas;

  PartitionReplay(LongSupplier clock) {
    replicas =
        ReplayedController.BROKERS.stream().map(id -> new ReplayedReplica(id, clock)).toList();
  }

  @Override
  public void perform(String action, int broker, int peer) {
    switch (action) {
      case "LEAD", "FOLLOW" -> replicas.get(broker).applyView(controller.viewFor(broker));
      case "PRODUCE" -> {
        replicas.get(broker).produce();
        replicas.get(broker).flush();
      }
      case "FETCH" -> fetch(replicas.get(broker));
      case "SHRINK_ISR" -> replicas.get(broker).expireTimeouts();
      case "ACCEPT_PROPOSAL", "REJECT_PROPOSAL" ->
          controller.handleProposal(replicas.get(broker).lastProposal().orElseThrow());
      case "FENCE" -> controller.fence(List.of(broker));
      case "UNFENCE" -> controller.unfence(broker);
      case "REPORT_LOG" -> {
        replicas.get(broker).applyView(controller.viewFor(broker));
        controller.reportLog(replicas.get(broker).logEnd());
      }
      case "RESTART" -> restart(broker);
      case "LOSE_LOG" -> {
        replicas.get(broker).loseLog();
        controller.register(broker, List.of(ReplayedController.PARTITION));
      }
      case "LOSE_LAST_WRITE" -> replicas.get(broker).loseLastWrite();
      case "OUTAGE" -> {
        controller.fence(ReplayedController.BROKERS);
        ReplayedController.BROKERS.forEach(this::restart);
      }
      case "ELECT" -> controller.elect();
      default -> throw new IllegalArgumentException("unknown action " + action);
    }
  }

  /**
   * Performs a fetch, its response and the follower's flush. As in the model, the fetch always asks
   * for a record, even if the real follower would first ask only for the leader's offsets.
   */
  private void fetch(ReplayedReplica follower) {
    follower.expireTimeouts();
    ReplayedReplica.SentFetch fetch = follower.lastFetch().orElseThrow();
    List<FetchResponse> responses = new ArrayList<>();
    replicas.get(fetch.leader()).serve(wantingRecords(fetch.request()), responses::add);
    follower.receive(fetch, responses.get(0));
    follower.flush();
  }

  private static FetchRequest wantingRecords(FetchRequest request) {
    Fetcher.Follower sender = (Fetcher.Follower) request.fetcher();
    return request.withFetcher(
        new Fetcher.Follower(
            sender.replicaId(),
            sender.brokerEpoch(),
            sender.directoryId(),
            sender.ackOffset(),
            sender.logStartOffset(),
            sender.highWatermark(),
            /* parked= */ false,
            /* hasWaitingConsumers= */ false,
            /* offsetsOnly= */ false));
  }

  private void restart(int broker) {
    replicas.get(broker).restart();
    controller.register(broker, /* lostLogs= */ List.of());
  }

  @Override
  public String describe() {
    PartitionState state = controller.state();
    int leader = state.leader() == PartitionState.NO_LEADER ? NOBODY : state.leader();
    List<Integer> proposedIsr =
        replicas.stream()
            .flatMap(replica -> replica.lastProposal().stream())
            .filter(proposal -> proposal.partitionEpoch() == state.partitionEpoch())
            .flatMap(proposal -> proposal.isr().stream())
            .map(member -> member.brokerId())
            .toList();
    String logs =
        replicas.stream().map(ReplayedReplica::describe).collect(Collectors.joining(" | "));
    return "leader=%s epoch=%s isr=%s elr=%s proposed=%s | %s"
        .formatted(
            leader,
            state.leaderEpoch(),
            bitMask(state.isr()),
            bitMask(state.elr()),
            bitMask(proposedIsr),
            logs);
  }

  private static int bitMask(List<Integer> brokers) {
    return brokers.stream().mapToInt(broker -> 1 << broker).sum();
  }
}
