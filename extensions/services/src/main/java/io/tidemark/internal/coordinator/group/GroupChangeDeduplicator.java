package io.tidemark.internal.coordinator.group;

import io.tidemark.common.ErrorCode;
import io.tidemark.internal.protocol.controller.ChangeTicket;
import io.tidemark.internal.protocol.group.GroupChangeTicket;
import io.tidemark.internal.protocol.group.GroupResponse;
import io.tidemark.internal.protocol.group.GroupResponse.Failed;
import io.tidemark.internal.protocol.group.GroupResponse.TicketExpired;
import io.tidemark.internal.protocol.group.GroupResponse.TicketIssued;
import java.util.LinkedHashMap;
import java.util.SequencedMap;
import java.util.UUID;
import java.util.function.Consumer;

/**
 * Keeps a late copy of an administrative change from resetting or deleting the offsets that a group
 * has committed since. A coordinator accepts only its own {@link GroupChangeTicket}s, so the
 * responses that it remembers need not survive it.
 *
 * <p>Invariant: a change is forgotten only when its ticket has expired.
 */
final class GroupChangeDeduplicator {
  static final int MAX_REMEMBERED = 1_000;

  /** Bounds the memory for rejections, which quote the group's ID. */
  private static final int MAX_MESSAGE_LENGTH = 600;

  private static final long LIFETIME_NANOS = ChangeTicket.LIFETIME.toNanos();

  /** A change that was decided. Its time counts from the activation, as that of a ticket. */
  private record Decided(long atNanos, GroupResponse response) {}

  /** The changes by their IDs, oldest first. */
  private final SequencedMap<UUID, Decided> decided = new LinkedHashMap<>();

  private long coordinatorOffset;
  private long activatedAtNanos;

  /** When the newest forgotten change was decided. All tickets up to that time have expired. */
  private long forgottenUntilNanos = -1;

  void activate(long firstOffset, long nowNanos) {
    coordinatorOffset = firstOffset;
    activatedAtNanos = nowNanos;
  }

  TicketIssued issueTicket(long nowNanos) {
    return new TicketIssued(ErrorCode.NONE, coordinatorOffset, nowNanos - activatedAtNanos);
  }

  /**
   * Responds to a copy of a change, or lets {@code decide} handle it if it is the first in time.
   *
   * @param decide carries the change out, and at once passes the response to the given callback
   */
  void handle(
      GroupChangeTicket ticket,
      long nowNanos,
      Consumer<GroupResponse> respond,
      Consumer<Consumer<GroupResponse>> decide) {
    long activeNanos = nowNanos - activatedAtNanos;
    forgetOldChanges(activeNanos);
    Decided earlier = decided.get(ticket.changeId());
    if (ticket.coordinatorOffset() > coordinatorOffset) {
      // Only the later coordinator can declare its ticket expired.
      respond.accept(
          new Failed(ErrorCode.NOT_COORDINATOR, "this coordinator was replaced; ask the new one"));
    } else if (earlier != null) {
      respond.accept(earlier.response());
    } else if (hasExpired(ticket, activeNanos)) {
      respond.accept(new TicketExpired(ErrorCode.REQUEST_TIMED_OUT));
    } else {
      decide.accept(
          response -> {
            // A rejection is remembered too, because a late copy could find its reason gone.
            if (!response.error().isRetriable()) {
              decided.put(ticket.changeId(), new Decided(activeNanos, shorten(response)));
            }
            respond.accept(response);
          });
    }
  }

  private boolean hasExpired(GroupChangeTicket ticket, long activeNanos) {
    return ticket.coordinatorOffset() != coordinatorOffset
        || ticket.issuedAtNanos() <= forgottenUntilNanos
        || ticket.issuedAtNanos() > activeNanos
        || activeNanos - ticket.issuedAtNanos() >= LIFETIME_NANOS;
  }

  private static GroupResponse shorten(GroupResponse response) {
    return response instanceof Failed(ErrorCode error, String message)
            && message.length() > MAX_MESSAGE_LENGTH
        ? new Failed(error, message.substring(0, MAX_MESSAGE_LENGTH))
        : response;
  }

  /** Forgets the changes whose tickets have expired, and the oldest one if there is no room. */
  private void forgetOldChanges(long activeNanos) {
    while (!decided.isEmpty()) {
      Decided oldest = decided.firstEntry().getValue();
      if (decided.size() < MAX_REMEMBERED && activeNanos - oldest.atNanos() < LIFETIME_NANOS) {
        return;
      }
      decided.pollFirstEntry();
      forgottenUntilNanos = oldest.atNanos();
    }
  }
}
