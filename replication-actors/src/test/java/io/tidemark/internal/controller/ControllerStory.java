package io.tidemark.internal.controller;

import io.tidemark.internal.metadata.TopicConfig;
import io.tidemark.internal.protocol.PartitionId;
import io.tidemark.internal.protocol.controller.ControllerRequest.AlterPartitionReassignment;
import io.tidemark.internal.protocol.metadata.MetadataRecord;
import io.tidemark.internal.protocol.metadata.MetadataRecord.PartitionChanged;
import io.tidemark.internal.protocol.metadata.PartitionState;
import io.tidemark.stories.Command;
import io.tidemark.stories.Story;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;

/** A controller and one partition. The trace has the partition's new states, and warnings. */
public final class ControllerStory implements Story {
  private final ControllerFixture controller = new ControllerFixture();
  private final PartitionId partition;
  private int incarnation = 1;

  /** The partition is on all of these brokers at first. */
  public ControllerStory(List<Integer> brokers) {
    brokers.forEach(controller::start);
    partition =
        controller.createTopic(
            "orders", brokers.size(), Map.of(TopicConfig.UNCLEAN_LEADER_ELECTION, "true"));
  }

  @Override
  public void run(Command command, Consumer<String> trace) {
    int records = command.verb().equals("controller") ? 0 : controller.batches.size();
    int warnings = controller.warnings.size();
    execute(command);
    controller.batches.stream().skip(records).flatMap(List::stream).forEach(it -> show(it, trace));
    controller.warnings.stream().skip(warnings).forEach(it -> trace.accept("warning: " + it));
  }

  private void execute(Command command) {
    switch (command.verb()) {
      case "controller" -> {}
      case "start" -> command.numbers().forEach(controller::start);
      case "die" -> command.numbers().forEach(controller::reportCrash);
      case "restart" -> restart(command.numbers(), !command.line().contains("unclean"));
      case "log" -> controller.setLogEnd(command.number(0), command.number(1), command.number(2));
      case "tick" -> controller.tick();
      case "heartbeat" -> command.numbers().forEach(controller::heartbeat);
      case "reassign" ->
          controller.request(new AlterPartitionReassignment("orders", 0, command.numbers()));
      case "isr" -> controller.proposeIsr(partition, command.numbers());
      default -> throw command.unknown();
    }
  }

  private void restart(List<Integer> brokers, boolean clean) {
    incarnation++;
    brokers.forEach(id -> controller.register(id, incarnation, clean));
    brokers.forEach(controller::heartbeat);
  }

  private static void show(MetadataRecord record, Consumer<String> trace) {
    if (record instanceof PartitionChanged changed) {
      PartitionState state = changed.state();
      String leader = state.leader() < 0 ? "no leader" : "leader " + state.leader();
      String removing = state.removing().isEmpty() ? "" : ", removing " + state.removing();
      trace.accept(
          "%s, epoch %s, ISR %s, ELR %s, replicas %s%s"
              .formatted(
                  leader,
                  state.leaderEpoch(),
                  state.isr(),
                  state.elr(),
                  state.replicas(),
                  removing));
    }
  }
}
