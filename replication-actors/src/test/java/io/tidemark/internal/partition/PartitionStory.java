package io.tidemark.internal.partition;

import io.tidemark.common.Acks;
import io.tidemark.common.ErrorCode;
import io.tidemark.internal.log.producer.EpochsAndProducersCodec;
import io.tidemark.internal.partition.model.ReplicaInput;
import io.tidemark.internal.protocol.metadata.PartitionState;
import io.tidemark.internal.protocol.replica.FetchProducersRequest;
import io.tidemark.internal.protocol.replica.FetchProducersResponse;
import io.tidemark.internal.protocol.replica.FetchRequest;
import io.tidemark.internal.protocol.replica.FetchResponse;
import io.tidemark.internal.protocol.replica.OffsetsForLeaderEpochRequest;
import io.tidemark.internal.protocol.replica.OffsetsForLeaderEpochResponse;
import io.tidemark.internal.protocol.replica.ProduceResponse;
import io.tidemark.internal.protocol.replica.ReplicaRequest;
import io.tidemark.internal.protocol.replica.ReplicaResponse;
import io.tidemark.internal.protocol.replica.WakeFollowerRequest;
import io.tidemark.internal.protocol.replica.WakeFollowerResponse;
import io.tidemark.internal.replication.ReplicaScenario;
import io.tidemark.stories.Command;
import io.tidemark.stories.Story;
import java.nio.ByteBuffer;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;

/**
 * The replicas of one partition. The trace has the messages between them, and then what is new: the
 * controller's decisions, logs, and answers to producers. It leaves out a message that repeats the
 * one before it.
 */
public final class PartitionStory implements Story {
  private final ReplicaScenario scenario;
  private final List<Integer> ids;
  private final Map<String, String> shown = new HashMap<>();
  private final Map<Long, String> writes = new LinkedHashMap<>();
  private ByteBuffer batch;
  private int producerId;

  public PartitionStory(List<Integer> ids) {
    this.ids = ids;
    scenario = new ReplicaScenario(ids.stream().mapToInt(id -> id).toArray());
  }

  @Override
  public void run(Command command, Consumer<String> trace) {
    scenario.onSend =
        packet ->
            showNew(packet.from() + " -> " + packet.to() + ": ", describe(packet.input()), trace);
    execute(command);
    scenario.settle();
    if (scenario.state().leader() >= 0) {
      showNew("controller: ", decision(), trace);
      ids.forEach(id -> showNew(id + " has ", log(scenario.replica(id)), trace));
    }
    writes.forEach(
        (token, write) -> showNew(write, describeOutcome(scenario.produceResponse(token)), trace));
  }

  private void execute(Command command) {
    int id = command.number(0);
    switch (command.verb()) {
      case "partition" -> {}
      case "elect" -> elect(id, scenario.state().leaderEpoch() + 1, command.numbers());
      case "write" -> {
        batch =
            ScenarioBatches.idempotentBatch(
                ++producerId, /* producerEpoch= */ 0, /* sequence= */ 0, command.word(1));
        produce(id, command);
      }
      case "retry" -> produce(id, command);
      case "delete" -> scenario.deleteBefore(scenario.state().leader(), id);
      case "isolate" -> scenario.isolate(id);
      case "heal" -> scenario.heal(id);
      case "crash" -> scenario.crash(id);
      case "restart" -> restart(id, command.line().endsWith("with an empty disk"));
      case "wait" -> {
        for (int second = 0; second < id; second++) {
          scenario.advanceMs(750);
          scenario.settle();
        }
      }
      default -> throw command.unknown();
    }
  }

  private void restart(int id, boolean empty) {
    ScenarioDisk disk = scenario.replica(id).disk;
    disk.loseNewestEvents(empty ? (int) disk.state().sequenceNr() : 0);
    scenario.restart(id);
  }

  private void elect(int leader, int epoch, List<Integer> isr) {
    scenario.elect(leader, epoch, isr.toArray(Integer[]::new));
  }

  private void produce(int leader, Command command) {
    writes.put(scenario.produce(leader, Acks.ALL, batch), command.line() + ": ");
  }

  private void showNew(String subject, String what, Consumer<String> trace) {
    if (!what.equals(shown.put(subject, what))) {
      trace.accept(subject + what);
    }
  }

  private String decision() {
    PartitionState state = scenario.state();
    return "leader " + state.leader() + ", epoch " + state.leaderEpoch() + ", ISR " + state.isr();
  }

  private static String log(ScenarioReplica replica) {
    return replica.log() + ", high watermark " + replica.highWatermark();
  }

  private static String describeOutcome(ProduceResponse response) {
    if (response == null) {
      return "no answer yet";
    }
    boolean committed = response.error() == ErrorCode.NONE;
    return committed ? "committed at offset " + response.baseOffset() : response.error().toString();
  }

  private static String describe(ReplicaInput message) {
    if (message instanceof ReplicaInput.RequestReceived received) {
      return describe(received.request());
    } else if (message instanceof ReplicaInput.ResponseReceived received) {
      return describe(received.response());
    }
    throw new IllegalArgumentException("Unknown message: " + message);
  }

  private static String describe(ReplicaRequest<?> request) {
    if (request instanceof WakeFollowerRequest) {
      return "wake up";
    } else if (request instanceof FetchProducersRequest) {
      return "which producers wrote before the log's start?";
    } else if (request instanceof OffsetsForLeaderEpochRequest received) {
      return "where does epoch " + received.epoch() + " end?";
    }
    return describe((FetchRequest) request);
  }

  private static String describe(ReplicaResponse response) {
    if (response.error() != ErrorCode.NONE) {
      return response.error().toString();
    } else if (response instanceof WakeFollowerResponse) {
      return "awake";
    } else if (response instanceof FetchProducersResponse found) {
      return "producers "
          + EpochsAndProducersCodec.decode(found.producers().duplicate()).asMap().keySet();
    } else if (response instanceof OffsetsForLeaderEpochResponse end) {
      return end.epoch() < 0 ? "none" : "epoch " + end.epoch() + " ends at " + end.endOffset();
    }
    return describe((FetchResponse) response);
  }

  private static String describe(FetchRequest request) {
    return "fetch from " + request.fetchOffset() + ", last epoch " + request.lastFetchedEpoch();
  }

  private static String describe(FetchResponse response) {
    if (response.diverging() != null) {
      FetchResponse.Diverging end = response.diverging();
      return "the logs diverge: epoch " + end.epoch() + " ends at " + end.endOffset();
    }
    List<String> records = ScenarioBatches.records(response.records());
    return records + ", high watermark " + response.highWatermark();
  }
}
