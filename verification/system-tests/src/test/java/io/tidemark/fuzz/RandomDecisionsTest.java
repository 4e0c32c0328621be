package io.tidemark.fuzz;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.tidemark.cluster.internal.hosting.Services;
import io.tidemark.common.ErrorCode;
import io.tidemark.internal.clock.AgreedTime;
import io.tidemark.internal.controller.ControllerCore;
import io.tidemark.internal.controller.ControllerSettings;
import io.tidemark.internal.controller.decision.ControllerEffect;
import io.tidemark.internal.controller.decision.ControllerInput;
import io.tidemark.internal.coordinator.CoordinatorRuntime;
import io.tidemark.internal.coordinator.CoordinatorRuntimeEffect;
import io.tidemark.internal.coordinator.group.GroupSettings;
import io.tidemark.internal.memory.MemoryBudget;
import io.tidemark.internal.metadata.MetadataBatchCodec;
import io.tidemark.internal.metadata.MetadataImage;
import io.tidemark.internal.metadata.MetadataSnapshotCodec;
import io.tidemark.internal.protocol.PartitionId;
import io.tidemark.internal.protocol.Request;
import io.tidemark.internal.protocol.RequiredPermission;
import io.tidemark.internal.protocol.Response;
import io.tidemark.internal.protocol.TopicName;
import io.tidemark.internal.protocol.controller.ClockReading;
import io.tidemark.internal.protocol.controller.ControllerRequest;
import io.tidemark.internal.protocol.controller.QuorumDescription;
import io.tidemark.internal.protocol.group.GroupRequest;
import io.tidemark.internal.protocol.metadata.DeclaredRetention;
import io.tidemark.internal.protocol.metadata.MetadataRecord;
import io.tidemark.internal.protocol.metadata.RestoreOrder;
import io.tidemark.internal.protocol.metadata.StateMachineHosts;
import io.tidemark.internal.protocol.replica.CoordinatorRequest;
import io.tidemark.internal.protocol.replica.FetchRequest;
import io.tidemark.internal.protocol.replica.FetchResponse;
import io.tidemark.internal.protocol.replica.ListOffsetsRequest;
import io.tidemark.internal.protocol.replica.ListOffsetsResponse;
import io.tidemark.internal.protocol.replica.ProduceRequest;
import io.tidemark.internal.protocol.replica.ProduceResponse;
import io.tidemark.internal.protocol.replica.ReplicaRequest;
import io.tidemark.internal.protocol.replica.TransactionRequest;
import io.tidemark.internal.security.RequestNullCheck;
import io.tidemark.internal.version.BuildVersion;
import io.tidemark.internal.version.FeatureLevel;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.UUID;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Random requests to the cores of the controller and the coordinators. The runtimes would survive
 * an exception, but each one is a missing check, so it fails this test.
 */
@Tag("long")
class RandomDecisionsTest {
  private static final int REQUESTS = Integer.getInteger("tidemark.fuzz.requests", 2_000);

  /** The quorum and the backups decide these; {@link RandomAdministrationTest} sends them. */
  private static final Set<Class<?>> OF_OTHERS =
      Set.of(
          ControllerRequest.ConfirmMetadataOffset.class,
          ControllerRequest.DescribeQuorum.class,
          ControllerRequest.TicketedChange.class,
          ControllerRequest.AddVoter.class,
          ControllerRequest.RemoveVoter.class,
          ControllerRequest.RunBackupTask.class);

  private final Random random = new Random(RandomFields.seed());
  private final ControllerCore controller = new ControllerCore(ControllerSettings.DEFAULT);
  private final CoordinatorRuntime coordinators =
      new CoordinatorRuntime(
          1, Services.coordinatorKinds(GroupSettings.DEFAULT), 0, MemoryBudget.unlimited());
  private final Deque<CoordinatorRuntimeEffect> effects = new ArrayDeque<>();
  private final Map<PartitionId, ByteBuffer> firstBatches = new HashMap<>();
  private final List<Response> responses = new ArrayList<>();

  /** As another node reads it from the log. */
  private MetadataImage image =
      MetadataImage.EMPTY.apply(
          0, new MetadataRecord.FeatureLevelSet(FeatureLevel.of(BuildVersion.CURRENT.maxLevel())));

  private long now;

  private void start(int brokers) {
    control(new ControllerInput.Activated(1, image, image.nextOffset(), /* wallClockMs= */ 0));
    for (int id = 1; id <= brokers; id++) {
      UUID own = new UUID(id, id);
      sendToController(
          new ControllerRequest.RegisterBroker(
              id,
              /* incarnation= */ own,
              /* directoryId= */ own,
              /* clusterId= */ null,
              "host:" + id,
              /* livenessPort= */ 0,
              /* rack= */ "",
              /* maxMessageBytes= */ 2 << 20,
              /* clean= */ true,
              /* lost= */ List.of(),
              /* kafkaAddress= */ "",
              /* clientPort= */ 0,
              /* withoutStorage= */ false,
              image.nextOffset(),
              /* version= */ "",
              /* minLevel= */ 1,
              BuildVersion.CURRENT.maxLevel(),
              RestoreOrder.NONE,
              /* withoutServices= */ false));
    }
    sendHeartbeats();
    for (String name : List.of(TopicName.GROUPS, TopicName.TRANSACTIONS)) {
      sendToController(new ControllerRequest.CreateInternalTopic(name, newId(), 1, brokers));
    }
    for (String name : List.of(TopicName.JOURNAL, TopicName.LOCKS)) {
      sendToController(
          new ControllerRequest.HostState(
              new ControllerRequest.CreateTopic(newId(), name, 2, brokers, Map.of()),
              new StateMachineHosts.Host(1, new UUID(1, 1), DeclaredRetention.NONE)));
    }
    sendToController(new ControllerRequest.CreateTopic(newId(), "plain", 4, brokers, Map.of()));
    assertEquals(5, image.topicsByName().size());
  }

  private UUID newId() {
    return new UUID(random.nextLong(), random.nextLong());
  }

  private void sendHeartbeats() {
    image
        .brokers()
        .forEach(
            (id, it) ->
                sendToController(
                    new ControllerRequest.Heartbeat(
                        id,
                        it.epoch(),
                        image.nextOffset(),
                        /* wantFence= */ false,
                        /* wantShutdown= */ false,
                        List.of(),
                        ClockReading.NONE)));
  }

  private Response sendToController(ControllerRequest request) {
    control(new ControllerInput.RequestReceived(0, request));
    control(new ControllerInput.Committed(image.nextOffset()));
    return responses.remove(responses.size() - 1);
  }

  private void control(ControllerInput input) {
    for (ControllerEffect effect : controller.on(input, now)) {
      if (effect instanceof ControllerEffect.Append append) {
        ByteBuffer batch =
            MetadataBatchCodec.encodeBatch(append.records(), 0).putLong(0, append.baseOffset());
        image = MetadataBatchCodec.applyBatches(image, batch, Long.MAX_VALUE).after();
      } else if (effect instanceof ControllerEffect.Reply reply) {
        responses.add(reply.response());
      } else if (effect instanceof ControllerEffect.Fault fault) {
        throw new AssertionError("%.1000s".formatted(input), fault.cause());
      }
    }
  }

  /** Only those that the gate lets pass. */
  private <T> Stream<T> requests(Class<T> type) {
    List<Class<?>> leaves = ClientPortRequests.leavesOf(type);
    return Stream.generate(() -> build(leaves.get(random.nextInt(leaves.size()))))
        .filter(it -> RequestNullCheck.findNullField(it) == null)
        .map(type::cast);
  }

  private Object build(Class<?> leaf) {
    try {
      return new ClientPortRequests(new RandomFields(random, image), leaf, null).record(leaf, "");
    } catch (IllegalArgumentException byConstructor) {
      return null;
    }
  }

  private void assertManySucceeded() {
    long done = responses.stream().filter(it -> it.error() == ErrorCode.NONE).count();
    assertThat(done).as(done + " requests have succeeded").isGreaterThan(REQUESTS / 10);
  }

  @Test
  void
      the_controller_handles_random_requests_without_an_exception_and_writes_replayable_metadata() {
    start(3);

    requests(ControllerRequest.class)
        .filter(
            it ->
                !OF_OTHERS.contains(it.getClass())
                    && !it.requiredPermission().equals(RequiredPermission.CLUSTER_ACTION))
        .limit(REQUESTS)
        .forEach(
            request -> {
              responses.add(sendToController(request));
              now += 20_000_000;
              if (responses.size() % 20 == 0) {
                sendHeartbeats();
                control(new ControllerInput.Tick());
                control(
                    new ControllerInput.Heal(
                        List.of(),
                        new QuorumDescription(1, 1, image.nextOffset(), List.of(), List.of()),
                        List.of()));
              }
            });

    assertManySucceeded();
    assertEquals(
        image.topicsByName(),
        MetadataSnapshotCodec.load(MetadataSnapshotCodec.encode(image), image.nextOffset())
            .topicsByName());
  }

  @Test
  void group_and_transaction_coordinators_handle_random_requests_without_an_exception() {
    start(1);
    effects.addAll(coordinators.handleMetadataChange(image));
    PartitionId log = image.partitionsOf(TopicName.TRANSACTIONS).get(0);
    Iterator<GroupRequest> groups = requests(GroupRequest.class).iterator();
    Iterator<TransactionRequest> transactions = requests(TransactionRequest.class).iterator();

    for (int i = 0; i < REQUESTS; i++) {
      Request<?> request =
          i % 4 == 0 ? new CoordinatorRequest(log, transactions.next()) : groups.next();
      now += 20_000_000;
      effects.addAll(
          coordinators.atTime(now, AgreedTime.exactly(now / 1_000_000)).handleTimePassed());
      effects.addAll(coordinators.handleRequest(request, responses::add));
      while (!effects.isEmpty() && random.nextInt(20) > 0) {
        execute(effects.remove());
      }
    }

    assertManySucceeded();
  }

  private void execute(CoordinatorRuntimeEffect effect) {
    if (effect instanceof CoordinatorRuntimeEffect.Send it) {
      effects.addAll(coordinators.handleResponse(it.requestId(), responseOfLog(it.request())));
    } else if (effect instanceof CoordinatorRuntimeEffect.SendToController it) {
      effects.addAll(coordinators.handleResponse(it.requestId(), sendToController(it.request())));
    } else if (effect instanceof CoordinatorRuntimeEffect.Fault fault) {
      throw fault.cause();
    }
  }

  /** A log that keeps only its first batch. The runtime itself loads each record on trial. */
  private Response responseOfLog(ReplicaRequest<?> request) {
    var leader = FetchResponse.CurrentLeader.UNKNOWN;
    if (request instanceof ProduceRequest it) {
      firstBatches.putIfAbsent(it.partition(), it.batches());
      return new ProduceResponse(
          ErrorCode.NONE, /* baseOffset= */ 0, /* logStartOffset= */ 0, leader, /* message= */ "");
    } else if (request instanceof FetchRequest) {
      return FetchResponse.of(1, 0, 1, 0).withRecords(firstBatches.get(request.partition()));
    }
    return request instanceof ListOffsetsRequest
        ? ListOffsetsResponse.of(0, leader)
        : request.errorResponse(ErrorCode.REQUEST_TIMED_OUT, "");
  }
}
