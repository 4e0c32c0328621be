package io.tidemark.groupkill;

import static io.tidemark.groupkill.MemberEvent.NO_NUMBER;
import static io.tidemark.groupkill.MemberEvent.NO_OFFSET;
import static io.tidemark.groupkill.MemberEvent.NO_PARTITION;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.groupkill.GroupLedger.Session;
import io.tidemark.groupkill.MemberEvent.Kind;
import java.util.List;
import org.junit.jupiter.api.Test;

/** The reports of a group that keeps its guarantees pass, and those that break one fail. */
class GroupCheckTest {
  private static final int PARTITION = 2;

  private final GroupLedger ledger = new GroupLedger();
  private final Session first = ledger.newSession("first");
  private final Session second = ledger.newSession("second");
  private long now;

  private void acknowledge(int count) {
    for (int i = 0; i < count; i++) {
      ledger.acknowledged(PARTITION, i, 10 * i);
    }
  }

  private void report(Session session, Kind kind) {
    ledger.add(session, new MemberEvent(kind, ++now, PARTITION, NO_OFFSET, NO_NUMBER));
  }

  private void consume(Session session, int from, int to) {
    for (int i = from; i <= to; i++) {
      ledger.add(session, new MemberEvent(Kind.CONSUMED, ++now, PARTITION, i, 10 * i));
    }
  }

  private void commit(Session session, int upTo) {
    ledger.add(session, new MemberEvent(Kind.COMMITTED, ++now, PARTITION, upTo, NO_NUMBER));
  }

  private void leave(Session session) {
    ledger.add(session, new MemberEvent(Kind.LEFT, ++now, NO_PARTITION, NO_OFFSET, NO_NUMBER));
  }

  /** The first member reads up to 5. */
  private void readByFirst(int committed) {
    report(first, Kind.ASSIGNED);
    consume(first, 0, 5);
    commit(first, committed);
  }

  /** The second member reads to the end, and leaves gracefully. */
  private void readBySecond(int from) {
    report(second, Kind.ASSIGNED);
    consume(second, from, 9);
    commit(second, 9);
    leave(second);
    acknowledge(10);
  }

  private void assertKept(int repeated) {
    GroupCheck check = ledger.check();
    assertEquals(List.of(), check.violations());
    assertEquals(repeated, check.repeated());
  }

  private void assertBroken(String what) {
    List<String> found = ledger.check().violations();
    assertTrue(found.stream().anyMatch(it -> it.contains(what)), found::toString);
  }

  @Test
  void a_graceful_partition_handover_between_members_is_not_a_violation() {
    readByFirst(5);
    report(first, Kind.REVOKED);
    leave(first);
    readBySecond(6);

    assertKept(0);
  }

  @Test
  void uncommitted_records_of_a_killed_member_may_be_read_again() {
    readByFirst(3);
    ledger.killed(first);
    readBySecond(4);

    assertKept(2);
  }

  @Test
  void records_committed_by_a_member_after_it_lost_the_partition_may_be_read_again() {
    readByFirst(3);
    report(first, Kind.LOST);
    commit(first, 5);
    consume(first, 6, 6);
    leave(first);
    readBySecond(4);

    assertKept(3);
  }

  @Test
  void a_member_unaware_of_a_lost_partition_may_read_the_same_records_as_another() {
    readByFirst(5);
    report(second, Kind.ASSIGNED);
    consume(second, 6, 8);
    consume(first, 6, 7);
    report(first, Kind.LOST);
    leave(first);
    consume(second, 9, 9);
    commit(second, 9);
    leave(second);
    acknowledge(10);

    assertKept(2);
  }

  @Test
  void a_stream_may_emit_buffered_records_after_its_partition_is_lost() {
    report(first, Kind.ASSIGNED);
    report(second, Kind.ASSIGNED);
    consume(second, 0, 9);
    report(first, Kind.LOST);
    consume(first, 0, 2);
    leave(first);
    commit(second, 9);
    leave(second);
    acknowledge(10);

    assertKept(3);
  }

  @Test
  void rereading_records_that_a_killed_member_committed_is_a_violation() {
    readByFirst(3);
    ledger.killed(first);
    readBySecond(3);

    assertBroken("although all below 4 was committed");
  }

  @Test
  void skipping_records_between_members_is_a_violation() {
    readByFirst(5);
    leave(first);
    readBySecond(7);

    assertBroken("nobody had read 6");
    assertBroken("6 of partition 2 is acknowledged, and was not consumed");
  }

  @Test
  void skipping_records_within_a_member_is_a_violation() {
    readByFirst(5);
    consume(first, 7, 7);
    commit(first, 7);
    leave(first);
    readBySecond(8);

    assertBroken("then 7");
  }

  @Test
  void a_member_that_rereads_an_offset_is_a_violation() {
    readByFirst(5);
    consume(first, 5, 5);
    leave(first);
    readBySecond(6);

    assertBroken("then 5");
  }

  @Test
  void rereading_records_after_a_clean_leave_is_a_violation() {
    readByFirst(3);
    leave(first);
    readBySecond(4);

    assertBroken("committed no more than 3");
    assertBroken("4 was read again");
  }

  @Test
  void an_unconsumed_record_at_the_log_end_is_a_violation() {
    readByFirst(5);
    leave(first);
    readBySecond(6);
    acknowledge(11);

    assertBroken("10 of partition 2 is acknowledged, and was not consumed");
  }

  @Test
  void a_record_that_differs_from_the_acknowledged_one_is_a_violation() {
    readByFirst(5);
    leave(first);
    readBySecond(6);
    ledger.acknowledged(PARTITION, 7, 75);

    assertBroken("with 70 at 7; acknowledged is 75");
  }

  @Test
  void records_out_of_write_order_are_a_violation() {
    acknowledge(1);
    ledger.acknowledged(PARTITION, 1, 0);

    assertBroken("1 of partition 2 is not in the order of writing");
  }

  @Test
  void reading_an_unassigned_partition_is_a_violation() {
    consume(first, 0, 5);
    leave(first);
    readBySecond(6);

    assertBroken("was not assigned");
  }

  @Test
  void a_member_that_neither_leaves_nor_is_killed_is_a_violation() {
    readByFirst(5);

    assertBroken("first neither left nor was killed");
  }
}
