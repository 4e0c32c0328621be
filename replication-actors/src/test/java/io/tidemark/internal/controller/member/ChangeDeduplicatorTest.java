package io.tidemark.internal.controller.member;

import static org.assertj.core.api.Assertions.assertThat;

import io.tidemark.common.ErrorCode;
import io.tidemark.internal.metadata.CompletedChanges;
import io.tidemark.internal.metadata.MetadataImage;
import io.tidemark.internal.metadata.MetadataSnapshotCodec;
import io.tidemark.internal.protocol.controller.ChangeCall;
import io.tidemark.internal.protocol.controller.ChangeTicket;
import io.tidemark.internal.protocol.controller.ControllerRequest;
import io.tidemark.internal.protocol.controller.ControllerRequest.TicketedChange;
import io.tidemark.internal.protocol.controller.ControllerResponse;
import io.tidemark.internal.protocol.controller.ControllerResponse.Failed;
import io.tidemark.internal.protocol.controller.ControllerResponse.TicketExpired;
import io.tidemark.internal.protocol.controller.ControllerResponse.TicketIssued;
import io.tidemark.internal.protocol.metadata.MetadataRecord.ChangeCompleted;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import org.junit.jupiter.api.Test;

/** A sender's {@link ChangeCall} and the controllers that receive its copies. */
class ChangeDeduplicatorTest {
  private static final ControllerResponse DONE = new ControllerResponse.Done(ErrorCode.NONE);
  private static final ControllerResponse EXPIRED = new TicketExpired(ErrorCode.REQUEST_TIMED_OUT);
  private static final ControllerResponse NO_TOPIC =
      new Failed(ErrorCode.UNKNOWN_TOPIC_OR_PARTITION, "");

  private final List<ControllerRequest> decided = new ArrayList<>();
  private long now = -5_000;
  private ChangeDeduplicator controller = new ChangeDeduplicator(/* epoch= */ 1, now);
  private MetadataImage image = MetadataImage.EMPTY;
  private ControllerResponse decision = DONE;
  private int calls;

  private ChangeCall beginCall(String topic) {
    ChangeCall call = new ChangeCall(new UUID(1, calls++), new ControllerRequest.UnpinTopic(topic));
    giveTicket(call);
    return call;
  }

  private void giveTicket(ChangeCall call) {
    ChangeTicket ticket = controller.issueTicket(image.nextOffset(), ++now);
    call.handleResponse(call.request(), new TicketIssued(ErrorCode.NONE, ticket));
  }

  private ControllerResponse deliver(ControllerRequest copy) {
    List<ControllerResponse> responses = new ArrayList<>();
    controller.handle(
        (TicketedChange) copy,
        image.completedChanges(),
        ++now,
        responses::add,
        respond -> {
          decided.add(copy);
          respond.accept(decision);
        });
    return responses.getFirst();
  }

  private void recordCompletion(UUID changeId) {
    image = image.apply(image.nextOffset(), new ChangeCompleted(changeId, image.nextOffset()));
  }

  /** Starts the next controller from a snapshot. */
  private void failOver() {
    image = MetadataSnapshotCodec.load(MetadataSnapshotCodec.encode(image), image.nextOffset());
    controller = new ChangeDeduplicator(/* epoch= */ 2, now);
  }

  private void renewTicket(ChangeCall call) {
    assertThat(call.handleResponse(call.request(), deliver(call.request()))).isFalse();
    giveTicket(call);
  }

  @Test
  void a_second_copy_gets_the_first_response_whether_that_was_a_success_or_a_rejection() {
    ControllerRequest succeeded = beginCall("orders").request();
    ControllerRequest rejected = beginCall("missing").request();
    deliver(succeeded);
    decision = NO_TOPIC;
    deliver(rejected);
    decision = DONE;

    assertThat(deliver(succeeded)).isEqualTo(DONE);
    assertThat(deliver(rejected)).isEqualTo(NO_TOPIC);
    assertThat(decided).containsExactly(succeeded, rejected);
  }

  @Test
  void a_change_that_was_told_to_retry_is_decided_again() {
    ControllerRequest copy = beginCall("orders").request();
    decision = new Failed(ErrorCode.LEADER_NOT_AVAILABLE, "");
    deliver(copy);
    decision = DONE;

    assertThat(deliver(copy)).isEqualTo(DONE);
  }

  @Test
  void a_copy_that_arrives_while_the_first_awaits_its_commit_is_told_to_retry() {
    TicketedChange copy = (TicketedChange) beginCall("orders").request();
    controller.handle(copy, image.completedChanges(), now, response -> {}, neverResponds -> {});

    assertThat(deliver(copy).invitesRetry()).isTrue();
    assertThat(decided).isEmpty();
  }

  @Test
  void a_first_copy_is_refused_after_the_lifetime_of_its_ticket() {
    ControllerRequest copy = beginCall("orders").request();
    now += ChangeTicket.LIFETIME.toNanos();

    assertThat(deliver(copy)).isEqualTo(EXPIRED);
  }

  @Test
  void a_copy_is_refused_after_its_change_was_forgotten_to_make_room() {
    ControllerRequest copy = beginCall("orders").request();
    deliver(copy);
    for (int i = 0; i < ChangeDeduplicator.MAX_REMEMBERED; i++) {
      assertThat(deliver(beginCall("topic-" + i).request())).isEqualTo(DONE);
    }

    assertThat(deliver(copy)).isEqualTo(EXPIRED);
  }

  @Test
  void an_attempt_under_another_id_is_refused_once_an_equal_attempt_has_succeeded() {
    ControllerRequest slowAttempt = beginCall("orders").request();
    deliver(beginCall("orders").request());

    assertThat(deliver(slowAttempt)).isEqualTo(EXPIRED);
    assertThat(deliver(beginCall("orders").request())).isEqualTo(DONE);
  }

  @Test
  void the_next_controller_refuses_an_old_ticket_and_accepts_the_call_with_a_new_one() {
    ChangeCall call = beginCall("orders");
    failOver();

    renewTicket(call);

    assertThat(decided).isEmpty();
    assertThat(deliver(call.request())).isEqualTo(DONE);
    assertThat(decided).hasSize(1);
  }

  @Test
  void a_replaced_controller_does_not_declare_the_ticket_of_its_successor_expired() {
    ChangeDeduplicator replaced = controller;
    failOver();
    ControllerRequest copy = beginCall("orders").request();
    controller = replaced;

    assertThat(deliver(copy).error()).isEqualTo(ErrorCode.NOT_CONTROLLER);
  }

  @Test
  void the_next_controller_confirms_a_change_whose_response_was_lost_without_repeating_it() {
    TicketedChange copy = (TicketedChange) beginCall("orders").request();
    recordCompletion(copy.changeId());
    failOver();

    assertThat(deliver(copy)).isEqualTo(DONE);
    assertThat(decided).isEmpty();
  }

  @Test
  void a_call_fails_instead_of_acting_twice_if_the_metadata_may_have_forgotten_it() {
    ChangeCall call = beginCall("orders");
    recordCompletion(((TicketedChange) call.request()).changeId());
    for (int i = 0; i < CompletedChanges.MAX_CHANGES; i++) {
      recordCompletion(new UUID(2, i));
    }
    failOver();

    renewTicket(call);

    assertThat(((Failed) deliver(call.request())).message()).contains("unknown whether");
    assertThat(decided).isEmpty();
    assertThat(image.completedChanges().offsets()).hasSize(CompletedChanges.MAX_CHANGES);
  }

  @Test
  void a_call_ignores_a_delayed_rejection_under_its_previous_ticket() {
    ChangeCall call = beginCall("orders");
    ControllerRequest first = call.request();
    failOver();
    renewTicket(call);

    assertThat(call.handleResponse(first, NO_TOPIC)).isFalse();
    assertThat(call.handleResponse(call.request(), NO_TOPIC)).isTrue();
  }

  @Test
  void a_call_sends_the_bare_change_to_a_controller_that_issues_no_tickets() {
    var change = new ControllerRequest.UnpinTopic("orders");
    ChangeCall call = new ChangeCall(new UUID(1, 1), change);

    assertThat(call.handleResponse(call.request(), DONE)).isFalse();
    assertThat(call.request()).isEqualTo(change);
  }
}
