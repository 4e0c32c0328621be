package io.tidemark.internal.quorum;

import static io.tidemark.internal.quorum.LoneMember.VOTERS;
import static io.tidemark.internal.quorum.LoneMember.directory;
import static io.tidemark.internal.quorum.LoneMember.fetchBy;
import static io.tidemark.internal.quorum.LoneMember.records;
import static io.tidemark.internal.quorum.QuorumFixtures.EPOCH;
import static io.tidemark.internal.quorum.QuorumFixtures.NEW_DIRECTORY;
import static java.util.concurrent.TimeUnit.MILLISECONDS;
import static java.util.concurrent.TimeUnit.SECONDS;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.tidemark.internal.controller.ControllerFixture;
import io.tidemark.internal.log.LogEvent.VotersRecorded;
import io.tidemark.internal.log.LogState;
import io.tidemark.internal.metadata.MetadataImage;
import io.tidemark.internal.metadata.NodesImage;
import io.tidemark.internal.protocol.controller.QuorumMessage.Expectation;
import io.tidemark.internal.quorum.StaleDirectoryCheck.Accept;
import io.tidemark.internal.quorum.StaleDirectoryCheck.Adopt;
import io.tidemark.internal.quorum.StaleDirectoryCheck.Drop;
import io.tidemark.internal.quorum.StaleDirectoryCheck.Reject;
import io.tidemark.internal.quorum.StaleDirectoryCheck.Renew;
import io.tidemark.internal.quorum.StaleDirectoryCheck.Verdict;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import org.junit.jupiter.api.Test;

/**
 * Tests how {@link StaleDirectoryCheck} detects directories that were rolled back or predate a
 * forced recovery. The check runs on node 1, after one forced recovery.
 */
class StaleDirectoryVerdictTest {
  private static final long GENERATION = 1;
  private static final UUID OWN_DIRECTORY = new UUID(1, 0);
  private static final int OWN_END_OFFSET = 5;

  /** The offset that the controller has recorded for the directory of node 2. */
  private static final long SEEN_OFFSET = 100;

  private MetadataImage image =
      MetadataImage.EMPTY.apply(0, NodesImage.toDirectoriesSeen(Map.of(directory(2), SEEN_OFFSET)));
  private LogState log =
      LogState.EMPTY
          .apply(new VotersRecorded(VOTERS))
          .apply(records(EPOCH, /* from= */ 0, OWN_END_OFFSET, /* highWatermark= */ 0));
  private final StaleDirectoryCheck check =
      new StaleDirectoryCheck(OWN_DIRECTORY, () -> GENERATION, () -> log, () -> image);

  private Verdict checkFetch(long generation, long offset) {
    return check.checkRequest(generation, fetchBy(2, EPOCH, offset, EPOCH));
  }

  private Verdict checkExpectedOffset(UUID directoryId, long offset) {
    return check.checkOwnDirectory(new Expectation(GENERATION, directoryId, offset));
  }

  @Test
  void a_fetch_below_the_offset_recorded_for_its_directory_is_rejected() {
    assertEquals(
        new Reject(new Expectation(GENERATION, directory(2), SEEN_OFFSET)),
        checkFetch(GENERATION, SEEN_OFFSET - 1));
    assertEquals(new Accept(), checkFetch(GENERATION, SEEN_OFFSET));
  }

  @Test
  void a_fetch_from_before_a_forced_recovery_is_rejected_with_the_current_generation() {
    assertEquals(
        new Reject(new Expectation(GENERATION, /* directoryId= */ null, /* endOffset= */ 0)),
        checkFetch(GENERATION - 1, SEEN_OFFSET));
  }

  @Test
  void fetches_do_not_wait_for_metadata_that_was_committed_after_the_start() {
    checkFetch(GENERATION, SEEN_OFFSET);

    log =
        log.apply(
            records(EPOCH, OWN_END_OFFSET, /* count= */ 1, /* highWatermark= */ OWN_END_OFFSET));

    assertEquals(new Accept(), checkFetch(GENERATION, SEEN_OFFSET));
  }

  @Test
  void a_member_whose_log_ends_below_its_expected_offset_needs_a_new_directory_id() {
    assertThat(checkExpectedOffset(OWN_DIRECTORY, OWN_END_OFFSET + 1)).isInstanceOf(Renew.class);
    assertEquals(new Accept(), checkExpectedOffset(OWN_DIRECTORY, OWN_END_OFFSET));
  }

  @Test
  void the_expected_offset_of_another_directory_does_not_apply_to_this_member() {
    assertEquals(new Accept(), checkExpectedOffset(NEW_DIRECTORY, OWN_END_OFFSET + 1));
  }

  @Test
  void until_the_log_is_recovered_only_the_messages_whose_check_needs_the_log_are_dropped() {
    log = null;

    assertEquals(new Drop(), checkFetch(GENERATION, SEEN_OFFSET));
    assertEquals(new Drop(), checkExpectedOffset(OWN_DIRECTORY, 1));
    assertEquals(new Accept(), checkExpectedOffset(OWN_DIRECTORY, 0));
  }

  @Test
  void a_member_that_has_missed_a_forced_recovery_needs_a_new_directory_id() {
    assertThat(check.checkGeneration(GENERATION + 1))
        .isInstanceOfSatisfying(Renew.class, it -> assertEquals(GENERATION + 1, it.generation()));
  }

  @Test
  void an_empty_directory_adopts_a_newer_generation() {
    log = LogState.EMPTY;

    assertEquals(new Adopt(GENERATION + 1), check.checkGeneration(GENERATION + 1));
  }

  @Test
  void after_a_forced_recovery_the_fenced_brokers_are_contacted_once_per_second() {
    ControllerFixture cluster = ControllerFixture.withBrokers(1);
    cluster.register(2, /* incarnation= */ 1, /* clean= */ true);
    image = cluster.image;
    List<String> voters = List.of("host1:1");

    assertThat(check.pollAddressesToContact(0, voters)).containsExactly("host2:1");
    assertThat(check.pollAddressesToContact(MILLISECONDS.toNanos(999), voters)).isEmpty();
    assertThat(check.pollAddressesToContact(SECONDS.toNanos(1), voters)).containsExactly("host2:1");
  }

  @Test
  void after_a_forced_recovery_without_registered_brokers_the_configured_voters_are_contacted() {
    assertThat(check.pollAddressesToContact(0, List.of("host2:1"))).containsExactly("host2:1");
  }
}
