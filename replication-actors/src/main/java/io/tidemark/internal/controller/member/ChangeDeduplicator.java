package io.tidemark.internal.controller.member;

import static io.tidemark.internal.controller.decision.ControllerRejections.reject;

import io.tidemark.common.ErrorCode;
import io.tidemark.internal.controller.decision.ChangeCompletions;
import io.tidemark.internal.metadata.CompletedChanges;
import io.tidemark.internal.protocol.controller.ChangeTicket;
import io.tidemark.internal.protocol.controller.ControllerRequest.Change;
import io.tidemark.internal.protocol.controller.ControllerRequest.CreateTopic;
import io.tidemark.internal.protocol.controller.ControllerRequest.TicketedChange;
import io.tidemark.internal.protocol.controller.ControllerResponse;
import io.tidemark.internal.protocol.controller.ControllerResponse.Done;
import io.tidemark.internal.protocol.controller.ControllerResponse.Failed;
import io.tidemark.internal.protocol.controller.ControllerResponse.TicketExpired;
import io.tidemark.internal.protocol.metadata.MetadataOffsets;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.SequencedMap;
import java.util.UUID;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Keeps the copies of a requested change from being carried out twice, or late. A client sends a
 * change again when the response is slow, and the first copy can wait in a node that is paused or
 * cut off. It would then undo whatever has been changed since.
 *
 * <p>Each active controller has its own instance, and accepts only its own {@link ChangeTicket}s.
 * The responses that it remembers therefore need not survive it. A call that continues with the
 * next controller's ticket is looked up in the {@link CompletedChanges}.
 *
 * <p>Invariant: a change is forgotten only when all of its tickets have expired.
 */
final class ChangeDeduplicator {
  static final int MAX_REMEMBERED = 20_000;

  /** Bounds the memory for rejections, which quote their requests. */
  private static final int MAX_MESSAGE_LENGTH = 600;

  private static final long LIFETIME_NANOS = ChangeTicket.LIFETIME.toNanos();
  private static final ControllerResponse EXPIRED = new TicketExpired(ErrorCode.REQUEST_TIMED_OUT);
  private static final ControllerResponse IN_PROGRESS =
      reject(
          ErrorCode.REQUEST_TIMED_OUT,
          "the controller has accepted this change, but it is unknown whether it will be committed");

  /** A change that was let through. Its time counts from the activation, as that of a ticket. */
  private record Accepted(long atNanos, int fingerprint, ControllerResponse response) {}

  private final int epoch;
  private final long activatedAtNanos;

  /** The changes by their IDs, oldest first. */
  private final SequencedMap<UUID, Accepted> accepted = new LinkedHashMap<>();

  /** When the latest successful change with each fingerprint was accepted. */
  private final Map<Integer, Long> successNanos = new HashMap<>();

  /** When the newest forgotten change was accepted. All tickets up to that time have expired. */
  private long forgottenUntilNanos = -1;

  ChangeDeduplicator(int epoch, long nowNanos) {
    this.epoch = epoch;
    this.activatedAtNanos = nowNanos;
  }

  ChangeTicket issueTicket(long committedOffset, long nowNanos) {
    return new ChangeTicket(epoch, nowNanos - activatedAtNanos, committedOffset);
  }

  /**
   * Responds to a copy of a change, or lets {@code decide} handle it if it is the first in time.
   *
   * @param decide carries the change out, and passes the response to the callback that it is given
   */
  void handle(
      TicketedChange copy,
      CompletedChanges completed,
      long nowNanos,
      Consumer<ControllerResponse> respond,
      Consumer<Consumer<ControllerResponse>> decide) {
    long activeNanos = nowNanos - activatedAtNanos;
    forgetOldChanges(activeNanos);
    int fingerprint = fingerprintOf(copy.change());
    ControllerResponse known = findResponse(copy, fingerprint, completed, activeNanos);
    if (known != null) {
      respond.accept(known);
      return;
    }
    accepted.put(copy.changeId(), new Accepted(activeNanos, fingerprint, IN_PROGRESS));
    decide.accept(
        response -> {
          remember(copy.changeId(), response);
          respond.accept(response);
        });
  }

  /** Returns the response to a copy that must not be carried out, and otherwise null. */
  private @Nullable ControllerResponse findResponse(
      TicketedChange copy, int fingerprint, CompletedChanges completed, long activeNanos) {
    ChangeTicket ticket = copy.ticket();
    if (ticket.epoch() > epoch) {
      return reject(ErrorCode.NOT_CONTROLLER, "this controller was replaced; ask the new one");
    }
    Accepted earlier = accepted.get(copy.changeId());
    if (earlier != null) {
      return earlier.response();
    }
    if (completed.contains(copy.changeId())) {
      return new Done(ErrorCode.NONE);
    }
    if (hasExpired(ticket, fingerprint, activeNanos)) {
      return EXPIRED;
    }
    boolean mayBeForgotten =
        copy.earlierCopiesOffset() != MetadataOffsets.NONE
            && ChangeCompletions.isRecorded(copy.change())
            && !completed.isCompleteSince(copy.earlierCopiesOffset());
    return mayBeForgotten
        ? reject(
            ErrorCode.UNKNOWN_SERVER_ERROR,
            "it is unknown whether this change was done, because %s others have followed since it was first sent; check its effect, and send it again if necessary",
            CompletedChanges.MAX_CHANGES)
        : null;
  }

  private boolean hasExpired(ChangeTicket ticket, int fingerprint, long activeNanos) {
    long issuedAtNanos = ticket.issuedAtNanos();
    return ticket.epoch() != epoch
        || issuedAtNanos <= forgottenUntilNanos
        || issuedAtNanos > activeNanos
        || activeNanos - issuedAtNanos >= LIFETIME_NANOS
        // A client that knows no tickets, such as Kafka's, gets another ID for each of its
        // attempts.
        // Once one attempt has succeeded, the others need a new ticket, for which nobody waits.
        || issuedAtNanos < successNanos.getOrDefault(fingerprint, 0L);
  }

  /** Returns a number that all attempts of a call share. A collision only costs a new ticket. */
  private static int fingerprintOf(Change change) {
    return change instanceof CreateTopic topic ? topic.name().hashCode() : change.hashCode();
  }

  private void remember(UUID changeId, ControllerResponse response) {
    Accepted change = accepted.get(changeId);
    if (change == null) {
      return;
    }
    if (response.invitesRetry()) {
      accepted.remove(changeId);
      return;
    }
    // A rejection is remembered too, because a late copy could find that its reason has gone.
    accepted.put(changeId, new Accepted(change.atNanos(), change.fingerprint(), shorten(response)));
    if (response.error() == ErrorCode.NONE) {
      successNanos.merge(change.fingerprint(), change.atNanos(), Math::max);
    }
  }

  private static ControllerResponse shorten(ControllerResponse response) {
    return response instanceof Failed(ErrorCode error, String message)
            && message.length() > MAX_MESSAGE_LENGTH
        ? new Failed(error, message.substring(0, MAX_MESSAGE_LENGTH))
        : response;
  }

  /** Forgets the changes whose tickets have expired, and the oldest one if there is no room. */
  private void forgetOldChanges(long activeNanos) {
    while (!accepted.isEmpty()) {
      Accepted oldest = accepted.firstEntry().getValue();
      if (accepted.size() < MAX_REMEMBERED && activeNanos - oldest.atNanos() < LIFETIME_NANOS) {
        return;
      }
      accepted.pollFirstEntry();
      successNanos.remove(oldest.fingerprint(), oldest.atNanos());
      forgottenUntilNanos = oldest.atNanos();
    }
  }
}
