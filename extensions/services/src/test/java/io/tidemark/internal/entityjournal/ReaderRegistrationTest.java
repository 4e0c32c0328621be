package io.tidemark.internal.entityjournal;

import static io.tidemark.internal.entityjournal.ReaderModel.MAX_WAIT_MS;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.tidemark.internal.readers.ReaderRequest.Register;
import io.tidemark.internal.readers.ReaderRequest.ReportFailure;
import io.tidemark.internal.readers.ReaderRequest.SetStatus;
import io.tidemark.internal.readers.ReaderRequest.SkipEvent;
import io.tidemark.internal.readers.Registration.FailedEvent;
import io.tidemark.internal.readers.Registration.Status;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

class ReaderRegistrationTest {
  private static final String NAME = "projection/totals";
  private static final IndexKey CARTS = IndexKey.type(StreamId.Kind.EVENTS, "Cart");

  private final ReaderModel partition = new ReaderModel();

  private void register(IndexKey selection) {
    partition.run(new Register(selection.readerId(NAME), 0));
  }

  private static IndexKey tag(String tag) {
    return IndexKey.tag(StreamId.Kind.EVENTS, tag);
  }

  private ScanPage read() {
    return partition.scan(ScanFilter.of(CARTS).forReader(CARTS.readerId(NAME)), 0, 1 << 20);
  }

  private long compactionLimit() {
    return partition.state.compactionLimit(partition.endOffset());
  }

  @Test
  void a_name_may_have_several_tags_but_cannot_move_from_tags_to_slices() {
    register(tag("a"));
    register(tag("b"));

    assertThatThrownBy(() -> register(CARTS)).hasMessageContaining("has read events/tag/a");
  }

  @Test
  void a_retired_name_cannot_register_with_a_new_tag() {
    register(tag("a"));
    partition.run(new SetStatus(NAME, Status.RETIRED));
    partition.run(new SetStatus(NAME, Status.ACTIVE));

    assertThatThrownBy(() -> register(tag("b"))).hasMessageContaining("retired");
  }

  @Test
  void a_stopped_reader_neither_limits_compaction_nor_expires_while_nothing_is_deleted() {
    register(CARTS);
    partition.write("Cart|1");

    partition.advanceTime(10 * MAX_WAIT_MS);

    assertThat(compactionLimit()).isEqualTo(partition.endOffset());
    assertThat(read().entries()).hasSize(1);
  }

  @Test
  void a_reader_is_reported_while_a_deletion_waits_and_fails_after_the_maximum_wait() {
    register(CARTS);
    partition.write("Cart|1");
    long deletion = partition.delete("Cart|1");

    partition.advanceTime(MAX_WAIT_MS / 2);
    assertThat(partition.state.readerWaitRatios()).isEqualTo(Map.of(NAME, 0.5));
    assertThat(compactionLimit()).isEqualTo(deletion);

    partition.advanceTime(MAX_WAIT_MS / 2);
    assertThat(compactionLimit()).isEqualTo(partition.endOffset());
    assertThatThrownBy(this::read).hasMessageContainingAll(NAME, "tidemark.max-reader-wait");
  }

  @Test
  void a_reader_does_not_expire_during_a_restore_or_directly_after_a_long_outage() {
    register(CARTS);
    partition.write("Cart|1");
    long deletion = partition.delete("Cart|1");

    partition.nowMs += 2 * MAX_WAIT_MS;
    partition.restart(/* fromCheckpoint= */ true);
    partition.isRestoring = true;
    partition.advanceTime(MAX_WAIT_MS);

    assertThat(compactionLimit()).isEqualTo(deletion);
  }

  @Test
  void a_reader_gets_time_to_catch_up_after_the_clock_has_jumped_beyond_the_maximum_wait() {
    register(CARTS);
    partition.advanceTime(MAX_WAIT_MS);
    partition.write("Cart|1");
    long deletion = partition.delete("Cart|1");

    partition.clockErrorMs = 2 * MAX_WAIT_MS;
    partition.advanceTime(1);

    assertThat(compactionLimit()).isEqualTo(deletion);
    partition.advanceTime(MAX_WAIT_MS / 50);
    assertThatThrownBy(this::read).hasMessageContaining("has fallen behind");
  }

  @Test
  void only_the_last_failing_event_can_be_skipped_and_skips_last_until_the_limit_passes_them() {
    register(CARTS);
    long offset = partition.write("Cart|1");
    partition.run(new ReportFailure(NAME, "recovered", offset));
    partition.run(new ReportFailure(NAME, "first", offset));
    partition.run(new SkipEvent(NAME, "first"));
    partition.run(new ReportFailure(NAME, "second", offset));
    partition.restart(/* fromCheckpoint= */ true);

    assertThat(partition.run(new SkipEvent(NAME, "recovered")).orElseThrow().failures())
        .containsExactly(
            new FailedEvent("first", offset, /* isSkipped= */ true),
            new FailedEvent("second", offset, /* isSkipped= */ false));

    partition.run(new Register(CARTS.readerId(NAME), offset + 1));
    assertThat(partition.run(new SkipEvent(NAME, "second")).orElseThrow().failures()).isEmpty();
  }

  @Test
  @Tag("long")
  void retired_registrations_make_room_for_new_readers_only_up_to_a_limit() {
    for (int name = 0; name < 20; name++) {
      for (int tag = 0; tag < 500; tag++) {
        partition.run(new Register(tag("t" + tag).readerId(NAME + name), 0));
      }
      partition.run(new SetStatus(NAME + name, Status.RETIRED));
    }

    assertThatThrownBy(() -> register(CARTS)).hasMessageContaining("10000 including the retired");
  }
}
