package io.tidemark.internal.broker;

import static io.tidemark.internal.metadata.PartitionStateBuilder.partitionOn;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.tidemark.internal.broker.BrokerEffect.Report;
import io.tidemark.internal.metadata.BrokerFixtures;
import io.tidemark.internal.metadata.MetadataChange;
import io.tidemark.internal.metadata.MetadataImage;
import io.tidemark.internal.protocol.PartitionId;
import io.tidemark.internal.protocol.metadata.MetadataRecord;
import io.tidemark.internal.protocol.metadata.MetadataRecord.BrokerFenced;
import io.tidemark.internal.protocol.metadata.MetadataRecord.BrokerUnfenced;
import io.tidemark.internal.protocol.metadata.MetadataRecord.PartitionChanged;
import io.tidemark.internal.protocol.metadata.MetadataRecord.TopicCreated;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import org.junit.jupiter.api.Test;

class ReadinessReporterTest {
  private static final long SECOND = 1_000_000_000L;
  private static final UUID TOPIC = new UUID(7, 7);

  private final ReadinessReporter readiness = new ReadinessReporter(1, 3);
  private MetadataImage image = MetadataImage.EMPTY;

  @Test
  void readiness_is_reported_once_when_the_replicas_are_in_sync_and_all_nodes_are_running() {
    long epoch = starts(1);
    starts(2);
    partition(0, List.of(1, 2));
    partition(1, List.of(2));

    assertEquals(Optional.empty(), readiness.nextReport(image, epoch, 0).map(Report::message));
    partition(1, List.of(1, 2));
    assertEquals(Optional.empty(), readiness.nextReport(image, epoch, SECOND).map(Report::message));
    starts(3);
    Optional<String> ready = Optional.of("Node 1 ready: 3 of 3 nodes, 2 of its 2 replicas in sync");
    assertEquals(ready, readiness.nextReport(image, epoch, 2 * SECOND).map(Report::message));
    assertEquals(
        Optional.empty(), readiness.nextReport(image, epoch, 3 * SECOND).map(Report::message));
  }

  @Test
  void a_node_that_is_down_delays_the_readiness_report_of_other_nodes_by_only_5_seconds() {
    long epoch = starts(1);
    starts(2);

    assertEquals(Optional.empty(), readiness.nextReport(image, epoch, 0).map(Report::message));
    Optional<String> ready = Optional.of("Node 1 ready: 2 of 3 nodes, 0 of its 0 replicas in sync");
    assertEquals(ready, readiness.nextReport(image, epoch, 5 * SECOND).map(Report::message));
  }

  @Test
  void a_fenced_node_reports_that_it_is_out_of_service_and_reports_readiness_again_when_unfenced() {
    long epoch = starts(1);
    starts(2);
    starts(3);
    Optional<String> ready = Optional.of("Node 1 ready: 3 of 3 nodes, 0 of its 0 replicas in sync");
    assertEquals(ready, readiness.nextReport(image, epoch, 0).map(Report::message));

    apply(new BrokerFenced(1, epoch, false));

    assertEquals(
        Optional.of(
            "Node 1 is out of service, because the controller received no heartbeat in time. It returns"
                + " to service automatically"),
        readiness.nextReport(image, epoch, SECOND).map(Report::message));
    assertEquals(Optional.empty(), readiness.nextReport(image, epoch, SECOND).map(Report::message));
    apply(new BrokerUnfenced(1, epoch));
    assertEquals(ready, readiness.nextReport(image, epoch, 2 * SECOND).map(Report::message));
  }

  @Test
  void a_node_reports_when_others_go_down_and_come_back() {
    long epoch = starts(1);
    starts(2);
    long other = starts(3);
    readiness.nextReport(image, epoch, 0);

    apply(new BrokerFenced(3, other, false));

    assertEquals(
        Optional.of("2 of 3 nodes are running, not running: [3]"),
        readiness.nextReport(image, epoch, SECOND).map(Report::message));
    assertEquals(Optional.empty(), readiness.nextReport(image, epoch, SECOND).map(Report::message));
    apply(new BrokerUnfenced(3, other));
    assertEquals(
        Optional.of(Report.logOnly("3 of 3 nodes are running")),
        readiness.nextReport(image, epoch, SECOND));
  }

  @Test
  void a_node_is_not_reported_as_ready_while_it_is_outside_of_the_recognized_akka_cluster() {
    long epoch = registers(1);
    starts(2);
    starts(3);

    assertEquals(Optional.empty(), readiness.nextReport(image, epoch, 0));
    joinsAkkaCluster(1);
    assertEquals(
        Optional.of("Node 1 ready: 3 of 3 nodes, 0 of its 0 replicas in sync"),
        readiness.nextReport(image, epoch, SECOND).map(Report::message));
  }

  /** Returns the broker's epoch. */
  private long starts(int broker) {
    long epoch = registers(broker);
    joinsAkkaCluster(broker);
    return epoch;
  }

  private void joinsAkkaCluster(int broker) {
    long uid = image.brokers().get(broker).uid();
    apply(
        new MetadataRecord.RecognizedClusterChanged(
            image.nodes().recognizedCluster().withMember(uid)));
  }

  /** Returns the broker's epoch. */
  private long registers(int broker) {
    long epoch = image.nextOffset();
    apply(
        BrokerFixtures.registrationRecord(
            broker, new UUID(1, broker), new UUID(2, broker), "host:" + broker));
    apply(new BrokerUnfenced(broker, epoch));
    return epoch;
  }

  private void partition(int number, List<Integer> isr) {
    if (!image.topicsById().containsKey(TOPIC)) {
      apply(new TopicCreated("orders", TOPIC, Map.of()));
    }
    apply(
        new PartitionChanged(
            new PartitionId(TOPIC, number), partitionOn(1, 2).isr(isr).leader(2).build()));
  }

  private void apply(MetadataRecord record) {
    MetadataImage before = image;
    image = image.apply(image.nextOffset(), record);
    readiness.handleMetadataChange(MetadataChange.between(before, image));
  }
}
