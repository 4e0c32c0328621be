package io.tidemark.simulation.spin;

import io.tidemark.internal.protocol.metadata.PartitionState;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;

/**
 * Performs the actions of a model's trace on the real cores, and compares the states after each
 * step. Without this comparison, the code could change while the model kept proving the old rules.
 */
final class TraceReplay {
  private static final int NOBODY = 3;

  /**
   * The model has no time, so every timeout is due at every step. A core acts on a timeout only
   * when an action tells it that time has passed.
   */
  private static final long STEP_NANOS = TimeUnit.MINUTES.toNanos(10);

  /** The steps up to and including the first one after which the cores differ from the model. */
  record Difference(List<Step> steps, String stateOfCores) {
    Step lastStep() {
      return steps.get(steps.size() - 1);
    }

    @Override
    public String toString() {
      return "%n%s%nbut the cores have %s%n".formatted(Step.format(steps), stateOfCores);
    }
  }

  private final ReplayedController controller = new ReplayedController();
  private final List<ReplayedReplica> replicas;
  private long now;

  private TraceReplay() {
    replicas =
        ReplayedController.BROKERS.stream().map(id -> new ReplayedReplica(id, () -> now)).toList();
  }

  static Optional<Difference> firstDifference(List<Step> trace) {
    TraceReplay replay = new TraceReplay();
    List<Step> performed = new ArrayList<>();
    for (Step step : trace) {
      performed.add(step);
      try {
        replay.perform(step.action(), step.broker());
      } catch (RuntimeException e) {
        throw new AssertionError(
            "The cores failed in the last of these steps:\n" + Step.format(performed), e);
      }
      String stateOfCores = replay.describe();
      if (!stateOfCores.equals(step.state())) {
        return Optional.of(new Difference(performed, stateOfCores));
      }
    }
    return Optional.empty();
  }

  private void perform(Step.Action action, int broker) {
    now += STEP_NANOS;
    switch (action) {
      case LEAD, FOLLOW -> replicas.get(broker).applyView(controller.viewFor(broker));
      case PRODUCE -> replicas.get(broker).produce();
      case FETCH -> replicas.get(broker).fetch(replicas);
      case SHRINK_ISR -> replicas.get(broker).expireTimeouts();
      case ACCEPT_PROPOSAL, REJECT_PROPOSAL ->
          controller.handleProposal(replicas.get(broker).lastProposal().orElseThrow());
      case FENCE -> controller.fence(List.of(broker));
      case UNFENCE -> controller.unfence(broker);
      case REPORT_LOG -> {
        replicas.get(broker).applyView(controller.viewFor(broker));
        controller.reportLog(replicas.get(broker).logEnd());
      }
      case RESTART -> restart(broker);
      case LOSE_LOG -> {
        replicas.get(broker).loseLog();
        controller.register(broker, List.of(ReplayedController.PARTITION));
      }
      case LOSE_LAST_WRITE -> replicas.get(broker).loseLastWrite();
      case OUTAGE -> {
        controller.fence(ReplayedController.BROKERS);
        ReplayedController.BROKERS.forEach(this::restart);
      }
      case ELECT -> controller.elect();
    }
  }

  private void restart(int broker) {
    replicas.get(broker).restart();
    controller.register(broker, /* lostLogs= */ List.of());
  }

  /** Describes the state as {@code actions.pml} does. */
  private String describe() {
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
