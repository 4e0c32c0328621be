package io.tidemark.internal.partition;

import static io.tidemark.internal.invariant.Invariant.LOG_STATE_MATCHES_WRITE;
import static io.tidemark.internal.invariant.Invariant.PARTITION_STATE_IS_CONSISTENT;
import static io.tidemark.internal.metadata.PartitionStateBuilder.partitionOn;
import static org.assertj.core.api.Assertions.assertThat;

import akka.actor.testkit.typed.javadsl.ActorTestKit;
import akka.actor.testkit.typed.javadsl.LoggingTestKit;
import akka.actor.testkit.typed.javadsl.TestProbe;
import akka.actor.typed.ActorRef;
import com.typesafe.config.ConfigFactory;
import io.tidemark.common.ErrorCode;
import io.tidemark.internal.controller.ControllerSettings;
import io.tidemark.internal.controller.actor.ControllerBackups;
import io.tidemark.internal.controller.actor.ControllerReplica;
import io.tidemark.internal.controller.decision.MetadataDecision;
import io.tidemark.internal.controller.member.QuorumMemberDirectory;
import io.tidemark.internal.controller.topic.TopicChanges;
import io.tidemark.internal.invariant.Invariant;
import io.tidemark.internal.invariant.InvariantError;
import io.tidemark.internal.log.LogState;
import io.tidemark.internal.protocol.PartitionId;
import io.tidemark.internal.protocol.controller.ControllerRequest;
import io.tidemark.internal.protocol.controller.ControllerResponse;
import io.tidemark.internal.protocol.metadata.MetadataRecord;
import io.tidemark.internal.protocol.metadata.PartitionState;
import io.tidemark.internal.quorum.model.QuorumMember;
import io.tidemark.internal.quorum.model.QuorumSettings;
import io.tidemark.internal.wire.ReplicaMessage;
import java.lang.reflect.Proxy;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.function.Consumer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Violates invariants in the real actor of a quorum with one voter. */
@Tag("long")
class ControllerReplicaViolationTest {
  private static final Duration TIMEOUT = Duration.ofSeconds(60);
  private static final String ADDRESS = "127.0.0.1:1";
  private static final String REMOTING =
      """
      akka.actor.provider = cluster
      akka.remote.artery.canonical { hostname = 127.0.0.1, port = 0 }
      """;

  private final HeldJournal.Disk disk = new HeldJournal.Disk();
  private final ActorTestKit kit =
      ActorTestKit.create(
          "violations",
          ConfigFactory.parseString(ActorTrapsTest.CONFIG + REMOTING)
              .withFallback(ConfigFactory.load()));
  private final TestProbe<ControllerResponse> responses = kit.createTestProbe();
  private final TestProbe<ControllerBackups.Host> activations = kit.createTestProbe();
  private ActorRef<ReplicaMessage> controller;

  /** The controller runs any decision that comes from its backups. */
  private ControllerBackups.Host backupHost;

  /** Backups that only tell the test when the controller has become active. */
  private final class ActivationReporter implements ControllerBackups {
    private final Host host;

    ActivationReporter(Host host) {
      this.host = host;
    }

    @Override
    public void setActive(boolean active) {
      if (active) {
        activations.getRef().tell(host);
      }
    }

    @Override
    public void handleMetadataChanged() {}

    @Override
    public void handleRequest(ControllerRequest request, Consumer<ControllerResponse> respond) {
      throw new AssertionError("unexpected " + request);
    }
  }

  @BeforeEach
  void useDisk() {
    HeldJournal.disk = disk;
  }

  @AfterEach
  void stop() {
    kit.shutdownTestKit();
  }

  @Test
  void a_decision_that_violates_an_invariant_stops_the_controller_and_is_never_stored() {
    startController();
    PartitionId partition = new PartitionId(new UUID(1, 1), 0);
    PartitionState leaderOutsideIsr = partitionOn(1, 2).isr(List.of(2)).leader(1).build();

    assertStopsWithoutResponse(
        PARTITION_STATE_IS_CONSISTENT,
        appending(
            new MetadataRecord.TopicCreated("orders", partition.topicId(), Map.of()),
            new MetadataRecord.PartitionChanged(partition, leaderOutsideIsr)));

    startController();
    controller.tell(deciding(changes -> TopicChanges.describeConfigs("orders", changes.image())));
    assertThat(responses.receiveMessage(TIMEOUT).error())
        .isEqualTo(ErrorCode.UNKNOWN_TOPIC_OR_PARTITION);
  }

  @Test
  void a_metadata_log_state_that_does_not_match_the_write_stops_the_quorum_member()
      throws ReflectiveOperationException {
    startController();
    disk.pauseWrites();
    controller.tell(appending(new MetadataRecord.NoOperation()));

    assertStopsWithoutResponse(
        LOG_STATE_MATCHES_WRITE,
        ForgedLogNotices.persisted(ControllerReplica.class, LogState.EMPTY));
  }

  private void assertStopsWithoutResponse(Invariant invariant, ReplicaMessage message) {
    LoggingTestKit.error(InvariantError.PREFIX + invariant)
        .expect(
            kit.system(),
            () -> {
              controller.tell(message);
              responses.expectTerminated(controller, TIMEOUT);
              return null;
            });
    responses.expectNoMessage(Duration.ZERO);
  }

  private ReplicaMessage appending(MetadataRecord... records) {
    return deciding(
        changes -> {
          List.of(records).forEach(changes::add);
          return new ControllerResponse.Done(ErrorCode.NONE);
        });
  }

  private ReplicaMessage deciding(MetadataDecision decision) {
    return new ControllerBackups.Callback(
        () -> backupHost.submit().accept(decision, responses.getRef()::tell));
  }

  private void startController() {
    var member =
        new QuorumMember(
            1, new UUID(0, 1), ADDRESS, List.of(ADDRESS), QuorumMember.Bootstrap.TOGETHER);
    var setup =
        new ControllerReplica.Setup(
            member,
            QuorumSettings.DEFAULT,
            ControllerSettings.DEFAULT,
            disk.storage(() -> null),
            newDirectory(),
            kit.system().ignoreRef(),
            (voters, image) -> {},
            ActivationReporter::new,
            /* isUnreachableForPeers= */ () -> false);
    controller = kit.spawn(ControllerReplica.create(setup));
    backupHost = activations.receiveMessage(TIMEOUT);
  }

  private static QuorumMemberDirectory newDirectory() {
    Class<QuorumMemberDirectory> type = QuorumMemberDirectory.class;
    return type.cast(
        Proxy.newProxyInstance(
            type.getClassLoader(),
            new Class<?>[] {type},
            (proxy, method, arguments) -> method.getReturnType() == long.class ? 0L : null));
  }
}
