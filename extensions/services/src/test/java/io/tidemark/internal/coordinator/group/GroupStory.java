package io.tidemark.internal.coordinator.group;

import io.tidemark.internal.protocol.group.GroupRequest.Leave;
import io.tidemark.internal.protocol.group.GroupResponse;
import io.tidemark.internal.protocol.group.GroupResponse.Assigned;
import io.tidemark.stories.Command;
import io.tidemark.stories.Story;
import java.util.function.Consumer;

/** A consumer group's coordinator. The trace has its answers to the members. */
public final class GroupStory implements Story {
  private final CoordinatorFixture coordinator;

  public GroupStory(int partitions) {
    coordinator = CoordinatorFixture.withPartitions(partitions);
  }

  @Override
  public void run(Command command, Consumer<String> trace) {
    switch (command.verb()) {
      case "group" -> {}
      case "join" -> show(coordinator.join(command.word(1)), trace);
      case "heartbeat" ->
          show(
              coordinator.nextHeartbeat(command.word(1), command.numbers().toArray(Integer[]::new)),
              trace);
      case "commit" -> {
        String member = command.word(1);
        int generation = coordinator.lastAssignments.get(member).generation();
        show(
            coordinator.commitOffset(
                member,
                generation,
                CoordinatorFixture.partition(command.number(0)),
                command.number(1)),
            trace);
      }
      case "leave" ->
          show(coordinator.request(new Leave(CoordinatorFixture.GROUP, command.word(1))), trace);
      default -> throw command.unknown();
    }
  }

  private static void show(GroupResponse response, Consumer<String> trace) {
    if (response instanceof Assigned assigned) {
      String partitions =
          assigned.partitions() == null
              ? "as before"
              : CoordinatorFixture.partitionNumbers(assigned) + "";
      trace.accept(
          "%s, generation %s, partitions %s"
              .formatted(assigned.error(), assigned.generation(), partitions));
    } else {
      trace.accept(response.error().toString());
    }
  }
}
