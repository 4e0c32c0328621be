package io.tidemark.internal.coordinator.actor;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import akka.actor.testkit.typed.javadsl.ActorTestKit;
import akka.actor.testkit.typed.javadsl.TestProbe;
import akka.actor.typed.ActorRef;
import com.typesafe.config.ConfigFactory;
import io.tidemark.common.Compression;
import io.tidemark.common.ErrorCode;
import io.tidemark.internal.coordinator.CoordinatorRuntime;
import io.tidemark.internal.coordinator.MemoryReplica;
import io.tidemark.internal.coordinator.group.GroupCoordinatorKind;
import io.tidemark.internal.coordinator.group.GroupSettings;
import io.tidemark.internal.memory.MemoryBudget;
import io.tidemark.internal.metadata.MetadataImage;
import io.tidemark.internal.protocol.PartitionId;
import io.tidemark.internal.protocol.TopicName;
import io.tidemark.internal.protocol.group.CommittedOffset;
import io.tidemark.internal.protocol.group.GroupRequest;
import io.tidemark.internal.protocol.group.GroupRequest.CommitOffsets;
import io.tidemark.internal.protocol.group.GroupRequest.FetchOffsets;
import io.tidemark.internal.protocol.group.GroupRequest.Heartbeat;
import io.tidemark.internal.protocol.group.GroupResponse;
import io.tidemark.internal.protocol.group.GroupResponse.Assigned;
import io.tidemark.internal.protocol.group.GroupResponse.OffsetsFetched;
import io.tidemark.internal.protocol.metadata.MetadataRecord;
import io.tidemark.internal.protocol.metadata.MetadataRecord.PartitionChanged;
import io.tidemark.internal.protocol.metadata.MetadataRecord.TopicCreated;
import io.tidemark.internal.protocol.metadata.PartitionState;
import io.tidemark.internal.record.RecordBatchBuilder;
import io.tidemark.internal.supervision.ActorFailurePolicy;
import io.tidemark.internal.wire.BrokerMessage.GroupAnswered;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** The coordinators of a broker, over a replica that answers as the test says. */
class GroupCoordinatorsTest {
  private static final Duration TIMEOUT = Duration.ofSeconds(20);
  private static final int SELF = MemoryReplica.SELF;
  private static final UUID GROUPS = new UUID(1, 1);
  private static final UUID ORDERS = new UUID(2, 2);
  private static final PartitionId ORDERS_0 = new PartitionId(ORDERS, 0);

  private final MemoryReplica replica = new MemoryReplica();
  private final MemoryReplica second = new MemoryReplica();
  private final AtomicInteger failures = new AtomicInteger();
  private ActorTestKit kit;
  private TestProbe<GroupAnswered> member;
  private ActorRef<CoordinatorRuntimeActor.Command> coordinators;
  private long requests;

  @BeforeEach
  void start() {
    kit = ActorTestKit.create("groups", ConfigFactory.load());
    member = kit.createTestProbe();

    coordinators =
        kit.spawn(
            ActorFailurePolicy.RESTART.supervise(
                CoordinatorRuntimeActor.create(
                    new CoordinatorRuntimeActor.Setup(
                        SELF,
                        id ->
                            new CoordinatorRuntime(
                                SELF,
                                List.of(new GroupCoordinatorKind(GroupSettings.DEFAULT)),
                                id,
                                MemoryBudget.unlimited()),
                        (request, respond) -> {
                          if (failures.getAndDecrement() > 0) {
                            throw new IllegalStateException("fails as the test says");
                          }
                          respond.accept(
                              List.of(replica, second)
                                  .get(request.partition().partition())
                                  .handle(request));
                        },
                        /* remote= */ null,
                        /* controller= */ null,
                        /* compactionLimits= */ null))));
  }

  @AfterEach
  void stop() {
    kit.shutdownTestKit();
  }

  private void setLeader(int broker, int epoch) {
    coordinators.tell(new CoordinatorRuntimeActor.ImageChanged(image(broker, epoch)));
  }

  private static MetadataImage image(int broker, int epoch) {
    List<Integer> all = List.of(1, 2);
    MetadataImage image = MetadataImage.EMPTY;
    List<MetadataRecord> records =
        List.of(
            new TopicCreated(TopicName.GROUPS, GROUPS, Map.of()),
            new PartitionChanged(
                new PartitionId(GROUPS, 0),
                new PartitionState(
                    all, all, /* elr= */ List.of(), broker, epoch, epoch, /* recovering= */ false)),
            new TopicCreated("orders", ORDERS, Map.of()),
            new PartitionChanged(
                ORDERS_0,
                new PartitionState(
                    all,
                    all,
                    /* elr= */ List.of(),
                    /* leader= */ 1,
                    /* leaderEpoch= */ 1,
                    /* partitionEpoch= */ 1,
                    /* recovering= */ false)));
    for (MetadataRecord record : records) {
      image = image.apply(image.nextOffset(), record);
    }
    return image;
  }

  private GroupResponse request(GroupRequest request) {
    long id = ++requests;
    coordinators.tell(
        new CoordinatorRuntimeActor.RequestReceived(
            request,
            response -> member.getRef().tell(new GroupAnswered(id, (GroupResponse) response))));
    GroupAnswered envelope = member.receiveMessage(TIMEOUT);
    assertEquals(id, envelope.requestId());
    return envelope.response();
  }

  /** As members do: again while that may help. */
  private GroupResponse requestWithRetries(GroupRequest request) {
    return member.awaitAssert(
        TIMEOUT,
        Duration.ofMillis(20),
        () -> {
          GroupResponse response = request(request);
          assertTrue(!response.error().isRetriable(), response::toString);
          return response;
        });
  }

  private static Heartbeat join(String id) {
    return new Heartbeat("billing", id, Heartbeat.JOIN, 0, List.of(), List.of("orders"), 10_000);
  }

  private Assigned joined(String id) {
    return (Assigned) requestWithRetries(join(id));
  }

  @Test
  void a_member_joins_at_the_partition_leader_and_is_rejected_by_other_brokers() {
    assertEquals(ErrorCode.NOT_COORDINATOR, request(join("a")).error());

    setLeader(SELF, 1);
    assertEquals(ORDERS_0, joined("a").partitions().get(0).partition());

    setLeader(2, 2);
    assertEquals(ErrorCode.NOT_COORDINATOR, request(join("a")).error());
  }

  @Test
  void a_write_rejected_for_too_few_in_sync_replicas_is_retried() {
    replica.failNextWrites(ErrorCode.LEADER_NOT_AVAILABLE, ErrorCode.NOT_LEADER_OR_FOLLOWER);
    setLeader(SELF, 1);
    joined("a");
    replica.failNextWrites(ErrorCode.NOT_ENOUGH_REPLICAS, ErrorCode.NOT_ENOUGH_REPLICAS);

    Assigned second = (Assigned) request(join("b"));

    assertEquals(2, second.generation());
    assertEquals(4, replica.rejectedWrites());
  }

  @Test
  void the_coordinator_reloads_its_log_after_a_write_with_an_unknown_outcome() {
    setLeader(SELF, 1);
    joined("a");
    replica.failNextWrites(ErrorCode.REQUEST_TIMED_OUT);

    assertEquals(ErrorCode.NOT_COORDINATOR, request(join("b")).error());

    assertEquals(2, joined("b").generation(), "the write had been made");
  }

  @Test
  void a_new_epoch_on_the_same_broker_reads_the_records_of_the_old_epoch() {
    setLeader(SELF, 1);
    Assigned joined = joined("a");
    List<CommittedOffset> offsets = List.of(new CommittedOffset(ORDERS_0, 42, 1));
    CommitOffsets commit = new CommitOffsets("billing", "a", 1, joined.version(), 1, offsets);
    assertEquals(ErrorCode.NONE, request(commit).error());

    replica.setLeaderEpoch(3);
    setLeader(SELF, 3);

    OffsetsFetched fetched = (OffsetsFetched) requestWithRetries(new FetchOffsets("billing"));
    assertEquals(offsets, fetched.offsets());
    assertEquals(ErrorCode.ILLEGAL_GENERATION, request(commit).error(), "from before the failover");
  }

  @Test
  void failed_coordinators_restart_automatically() {
    failures.set(2);

    setLeader(SELF, 1);

    assertEquals(1, joined("a").generation());
    assertThat(failures.get()).as("it had failed twice").isLessThan(0);
  }

  @Test
  @Tag("long")
  void an_unreadable_log_stops_only_the_groups_of_its_partition_and_only_temporarily() {
    RecordBatchBuilder garbage = new RecordBatchBuilder(Compression.NONE, 100);
    garbage.append(0, null, ByteBuffer.wrap(new byte[] {99}), List.of());
    replica.addBatch(garbage.build(0, -1));
    MetadataImage one = image(SELF, 1);
    PartitionState led = one.partition(new PartitionId(GROUPS, 0));
    PartitionChanged another = new PartitionChanged(new PartitionId(GROUPS, 1), led);
    coordinators.tell(
        new CoordinatorRuntimeActor.ImageChanged(one.apply(one.nextOffset(), another)));
    member.awaitAssert(
        TIMEOUT,
        () -> {
          assertThat(replica.fetches()).isGreaterThan(0);
          return null;
        });

    assertEquals(ErrorCode.NONE, requestWithRetries(joinOf("a")).error(), "in partition 1");
    assertEquals(
        ErrorCode.COORDINATOR_LOAD_IN_PROGRESS, request(joinOf("b")).error(), "in partition 0");

    replica.deleteFirstBatch();

    assertEquals(ErrorCode.NONE, requestWithRetries(joinOf("b")).error());
  }

  @Test
  @Tag("long")
  void a_coordinator_does_not_finish_loading_while_its_log_has_a_gap() {
    setLeader(SELF, 1);
    assertEquals(1, joined("a").generation());
    ByteBuffer lost = replica.loseFirstBatch();
    replica.setLeaderEpoch(2);

    setLeader(SELF, 2);

    int fetches = replica.fetches();
    member.awaitAssert(
        TIMEOUT,
        () -> {
          assertThat(replica.fetches()).isGreaterThan(fetches);
          return null;
        });
    assertEquals(ErrorCode.COORDINATOR_LOAD_IN_PROGRESS, request(joinOf("a")).error());
    replica.restoreFirstBatch(lost);
    assertEquals(ErrorCode.NONE, requestWithRetries(joinOf("a")).error());
  }

  @Test
  @Tag("long")
  void loading_a_damaged_log_is_retried_without_appending_a_record_per_attempt() {
    replica.setDamaged(true);
    setLeader(SELF, 1);
    member.awaitAssert(
        TIMEOUT,
        () -> {
          assertThat(replica.fetches()).isGreaterThan(1);
          return null;
        });

    replica.setDamaged(false);

    assertEquals(ErrorCode.NONE, requestWithRetries(joinOf("a")).error());
    assertEquals(2, replica.endOffset(), "its start and the group");
  }

  private static Heartbeat joinOf(String group) {
    return new Heartbeat(group, "m", Heartbeat.JOIN, 0, List.of(), List.of("orders"), 10_000);
  }
}
