package io.tidemark.internal.broker;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.tidemark.internal.broker.BrokerEffect.Report;
import io.tidemark.internal.metadata.BrokerFixtures;
import io.tidemark.internal.metadata.MetadataImage;
import io.tidemark.internal.protocol.metadata.MetadataRecord;
import io.tidemark.internal.protocol.metadata.MetadataRecord.BrokerFenced;
import io.tidemark.internal.protocol.metadata.MetadataRecord.BrokerUnfenced;
import java.util.Optional;
import java.util.UUID;
import org.junit.jupiter.api.Test;

class FencingReporterTest {
  private final FencingReporter reporter = new FencingReporter(1, 3);
  private MetadataImage image = MetadataImage.EMPTY;

  @Test
  void a_fenced_node_reports_once_that_it_is_out_of_service_and_once_that_it_has_returned() {
    assertEquals(Optional.empty(), reporter.nextReport(image, -1));
    long epoch = starts(1);
    assertEquals(Optional.empty(), reporter.nextReport(image, epoch));

    apply(new BrokerFenced(1, epoch, false));

    assertEquals(
        Optional.of(
            "Node 1 is out of service, because the controller received no heartbeat in time. It returns"
                + " to service automatically"),
        reporter.nextReport(image, epoch).map(Report::message));
    starts(2);
    assertEquals(Optional.empty(), reporter.nextReport(image, epoch));
    apply(new BrokerUnfenced(1, epoch));
    assertEquals(
        Optional.of(Report.info("Node 1 is back in service")), reporter.nextReport(image, epoch));
    assertEquals(Optional.empty(), reporter.nextReport(image, epoch));
  }

  @Test
  void a_node_reports_when_others_go_down_and_come_back() {
    long epoch = starts(1);
    starts(2);
    long other = starts(3);
    reporter.nextReport(image, epoch);

    apply(new BrokerFenced(3, other, false));

    assertEquals(
        Optional.of("2 of 3 nodes are running, no longer running: [3]"),
        reporter.nextReport(image, epoch).map(Report::message));
    assertEquals(Optional.empty(), reporter.nextReport(image, epoch).map(Report::message));
    apply(new BrokerUnfenced(3, other));
    assertEquals(
        Optional.of(Report.logOnly("3 of 3 nodes are running")), reporter.nextReport(image, epoch));
  }

  @Test
  void a_node_that_is_still_starting_is_not_reported_as_down_when_another_one_has_started() {
    long epoch = starts(1);
    reporter.nextReport(image, epoch);

    registers(3);
    starts(2);

    assertEquals(
        Optional.of(Report.logOnly("2 of 3 nodes are running")), reporter.nextReport(image, epoch));
  }

  /** Returns the broker's epoch. */
  private long starts(int broker) {
    long epoch = registers(broker);
    apply(new BrokerUnfenced(broker, epoch));
    return epoch;
  }

  /** Returns the broker's epoch. */
  private long registers(int broker) {
    long epoch = image.nextOffset();
    apply(
        BrokerFixtures.registrationRecord(
            broker, new UUID(1, broker), new UUID(2, broker), "host:" + broker));
    return epoch;
  }

  private void apply(MetadataRecord record) {
    image = image.apply(image.nextOffset(), record);
  }
}
