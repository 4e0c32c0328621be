package io.tidemark.bench.harness;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.bench.harness.HostStatistics.CpuTime;
import io.tidemark.bench.harness.NodeCounters.Counts;
import io.tidemark.bench.workload.InFlightLimit;
import io.tidemark.bench.workload.SendSchedule;
import java.util.List;
import org.junit.jupiter.api.Test;

class MeasuringTest {

  @Test
  void cpu_time_is_parsed_and_the_remainder_is_attributed_to_other_processes() {
    CpuTime before = CpuTime.parse("cpu  100 0 100 700 100 0 0 0 0 0\ncpu0 1 2 3");
    CpuTime after = CpuTime.parse("cpu  300 100 200 1000 200 50 50 100 0 0\ncpu0 1 2 3");

    assertEquals(new CpuTime(10, 2), before);
    assertEquals(new CpuTime(20, 8), after);
    assertEquals(20, after.othersPercentSince(before, 4), 1e-9);
    assertEquals(0, after.othersPercentSince(before, 7), 1e-9);
  }

  @Test
  void without_cpu_time_the_load_of_other_processes_is_unknown() {
    for (String stat : List.of("", "intr 1 2 3 4 5 6 7 8 9", "cpu 1 2")) {
      assertEquals(CpuTime.UNKNOWN, CpuTime.parse(stat));
    }
    assertTrue(Double.isNaN(CpuTime.UNKNOWN.othersPercentSince(CpuTime.UNKNOWN, 1)));
  }

  @Test
  void counters_round_trip_through_text_and_can_be_subtracted_and_added() {
    Counts before = new Counts(1, 2, 3, 4, 5, 6);
    Counts after = Counts.parse(new Counts(11, 22, 33, 44, 55, 66).text() + "\n");

    assertEquals(new Counts(10, 20, 30, 40, 55, 60), after.since(before));
    assertEquals(new Counts(12, 24, 36, 48, 60, 72), after.plus(before));
  }

  @Test
  void the_median_is_one_of_the_measured_values() {
    assertEquals(3, MeasurementWindow.median(new double[] {9, 3, 1}));
    assertEquals(3, MeasurementWindow.median(new double[] {9, 4, 3, 1}));
    assertEquals(7, MeasurementWindow.median(new double[] {7}));
  }

  @Test
  void a_measurement_window_without_acknowledgements_reports_unknown_latency_and_a_fault() {
    AckRecorder tally = new AckRecorder(1);
    RunResults none = new RunResults();
    MeasurementWindow.addLatencies(none, "", " (during)", tally.takeLatencies());

    assertEquals("unknown", none.byName().get("p99Ms").text());
    assertEquals(List.of("nothing was acknowledged while it was measured (during)"), none.faults());

    tally.acknowledged(0, 0, 2_000_000);
    RunResults some = new RunResults();
    MeasurementWindow.addLatencies(some, "", "", tally.takeLatencies());

    assertEquals(2, some.byName().get("p99Ms").value(), 0.01);
    assertEquals(List.of(), some.faults());
  }

  @Test
  void fixed_rate_load_schedules_each_record_independently_of_earlier_delays() throws Exception {
    long start = System.nanoTime() - 1_000_000_000;
    SendSchedule pace = SendSchedule.atRate(new InFlightLimit(1_000, 100), 1_000, start);

    assertEquals(start + 5_000_000, pace.await(5));
    assertEquals(start + 100_000_000, pace.await(100));
    assertEquals(1_500_000_000_000L, SendSchedule.intendedAt(0, 2, 3_000));
  }

  @Test
  void fixed_rate_load_skips_records_while_the_in_flight_limit_is_reached() throws Exception {
    InFlightLimit inFlight = new InFlightLimit(400, 100);
    SendSchedule pace = SendSchedule.atRate(inFlight, 1_000, System.nanoTime());

    assertThat(pace.await(0)).isNotEqualTo(SendSchedule.SKIPPED);
    assertThat(pace.await(0)).isNotEqualTo(SendSchedule.SKIPPED);
    assertEquals(SendSchedule.SKIPPED, pace.await(0));
    inFlight.give();
    assertThat(pace.await(0)).isNotEqualTo(SendSchedule.SKIPPED);
    assertFalse(inFlight.take());
  }

  @Test
  void ack_recorder_counts_acknowledgements_per_partition_and_keeps_the_first_failure() {
    AckRecorder tally = new AckRecorder(2);

    tally.acknowledged(0, 1_000, 3_000);
    tally.acknowledged(1, 1_000, 2_000);
    tally.acknowledged(2, 1_000, 2_000);
    tally.failed("first");
    tally.failed("second");

    assertEquals(3, tally.acknowledged());
    assertEquals(2, tally.acknowledgedOf(0));
    assertEquals(1, tally.acknowledgedOf(1));
    assertEquals(2, tally.failed());
    assertEquals("first", tally.firstFailure());
    assertEquals(2_000, tally.takeLatencies().getMaxValue(), 2);
    assertEquals(0, tally.takeLatencies().getTotalCount());
  }
}
