package io.tidemark.internal.channel.artery;

import static io.tidemark.internal.channel.artery.StaleConnectionDetector.MIN_AGE_NANOS;
import static io.tidemark.internal.channel.artery.StaleConnectionDetector.needsLookup;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.Test;

class StaleConnectionDetectorTest {
  private static final long OLD_PROCESS = 1;
  private static final long NEW_PROCESS = 2;
  private static final long HOUR = 3_600_000_000_000L;
  private static final Set<String> CONTROL = Set.of("control");

  private final StaleConnectionDetector<String> detector = new StaleConnectionDetector<>();

  @Test
  void connections_to_a_replaced_process_are_reported_once() {
    useOldProcess();

    assertEquals(
        List.of("control"),
        detector.findConnectionsToReplacedProcess(NEW_PROCESS, false, CONTROL, HOUR));
    assertEquals(
        List.of(),
        detector.findConnectionsToReplacedProcess(NEW_PROCESS, false, CONTROL, 2 * HOUR));
  }

  @Test
  void connections_to_a_paused_process_stay_open() {
    useOldProcess();

    assertEquals(
        List.of(), detector.findConnectionsToReplacedProcess(OLD_PROCESS, false, CONTROL, HOUR));
  }

  @Test
  void the_connection_that_reaches_a_quickly_restarted_process_stays_open() {
    useOldProcess();

    assertEquals(
        List.of(),
        detector.findConnectionsToReplacedProcess(NEW_PROCESS, true, CONTROL, MIN_AGE_NANOS - 1));
  }

  @Test
  void the_connection_that_waits_for_the_handshake_of_a_slowly_starting_process_stays_open() {
    useOldProcess();
    detector.findConnectionsToReplacedProcess(OLD_PROCESS, false, Set.of("reopened"), 1);

    assertEquals(
        List.of(),
        detector.findConnectionsToReplacedProcess(NEW_PROCESS, false, Set.of("reopened"), HOUR));
  }

  @Test
  void
      the_host_name_of_a_reachable_peer_is_resolved_only_if_its_connections_use_different_addresses() {
    assertFalse(needsLookup(true, Map.of("control", "10.0.0.2", "ordinary", "10.0.0.2")));
    assertTrue(needsLookup(true, Map.of("control", "10.0.0.2", "ordinary", "10.0.0.1")));
    assertTrue(needsLookup(false, Map.of("control", "10.0.0.2")));
  }

  @Test
  void only_connections_to_addresses_that_dns_no_longer_returns_are_reported_as_stale() {
    Map<String, String> open = Map.of("control", "10.0.0.2", "ordinary", "10.0.0.1");

    assertEquals(
        List.of("ordinary"),
        detector.findConnectionsToFormerAddresses(open, Set.of("10.0.0.2", "10.0.0.3")));
  }

  @Test
  void a_stale_dns_answer_closes_no_connection_to_the_address_at_which_the_peer_responds() {
    Map<String, String> open = reopenOneStreamAtAStaleAddress();

    assertEquals(List.of(), detector.findConnectionsToFormerAddresses(open, Set.of("10.0.0.1")));
    assertEquals(
        List.of("large"), detector.findConnectionsToFormerAddresses(open, Set.of("10.0.0.2")));
  }

  @Test
  void dns_overrides_the_last_responsive_address_once_the_peer_is_unreachable() {
    Map<String, String> open = reopenOneStreamAtAStaleAddress();
    detector.recordAddresses(false, Set.copyOf(open.values()), 2 * HOUR);

    assertEquals(
        List.of("control"), detector.findConnectionsToFormerAddresses(open, Set.of("10.0.0.1")));
  }

  @Test
  void dns_overrides_the_last_responsive_address_after_a_handshake_with_a_new_process() {
    Map<String, String> open = reopenOneStreamAtAStaleAddress();
    detector.findConnectionsToReplacedProcess(NEW_PROCESS, true, open.keySet(), 2 * HOUR);

    assertEquals(
        List.of("control"), detector.findConnectionsToFormerAddresses(open, Set.of("10.0.0.1")));
  }

  private Map<String, String> reopenOneStreamAtAStaleAddress() {
    useOldProcess();
    detector.recordAddresses(true, Set.of("10.0.0.2"), 0);
    detector.recordAddresses(true, Set.of("10.0.0.2"), MIN_AGE_NANOS);
    detector.recordAddresses(true, Set.of("10.0.0.2", "10.0.0.1"), HOUR);
    return Map.of("control", "10.0.0.2", "large", "10.0.0.1");
  }

  @Test
  void a_failed_dns_lookup_closes_no_connection() {
    assertEquals(
        List.of(),
        detector.findConnectionsToFormerAddresses(Map.of("control", "10.0.0.1"), Set.of()));
  }

  private void useOldProcess() {
    detector.findConnectionsToReplacedProcess(OLD_PROCESS, false, CONTROL, 0);
    detector.findConnectionsToReplacedProcess(OLD_PROCESS, true, CONTROL, 0);
  }
}
