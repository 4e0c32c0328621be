package io.tidemark.internal.protocol.group;

import io.tidemark.internal.protocol.group.GroupRequest.DescribeGroup;
import io.tidemark.internal.protocol.group.GroupResponse.TicketExpired;
import io.tidemark.internal.protocol.group.GroupResponse.TicketIssued;
import java.util.UUID;

/**
 * The sender's side of one administrative change of a consumer group. It first asks the coordinator
 * for a {@link GroupChangeTicket}, and then sends the change with that ticket as often as
 * necessary. This class is not thread-safe.
 *
 * <p>Invariant: at most one of the call's tickets is valid, because it asks for another only after
 * a coordinator has declared the previous one expired.
 */
public final class GroupChangeCall {
  private final UUID id;
  private final GroupRequest.Change change;
  private GroupRequest request;

  /**
   * Begins a call.
   *
   * @param id a random ID that no other call has
   */
  public GroupChangeCall(UUID id, GroupRequest.Change change) {
    this.id = id;
    this.change = change;
    this.request = new DescribeGroup(change.groupId(), /* wantsTicket= */ true);
  }

  /** Returns the request to send now, and to repeat until there is a response. */
  public GroupRequest request() {
    return request;
  }

  /**
   * Handles a response, and returns whether it is the response to the change. Otherwise, the caller
   * goes on with {@link #request}.
   *
   * @param sent the very object from {@link #request} to which this is the response
   */
  @SuppressWarnings("ReferenceEquality") // Equal requests for a ticket belong to different steps.
  public boolean handleResponse(GroupRequest sent, GroupResponse response) {
    if (sent != request) {
      // A rejection under an earlier ticket says nothing about the copies with the current ticket.
      return false;
    }
    if (response instanceof TicketExpired) {
      request = new DescribeGroup(change.groupId(), /* wantsTicket= */ true);
      return false;
    }
    if (!(sent instanceof DescribeGroup)) {
      return true;
    }
    if (response instanceof TicketIssued issued) {
      request =
          change.withTicket(
              new GroupChangeTicket(id, issued.coordinatorOffset(), issued.issuedAtNanos()));
    } else if (!response.error().isRetriable()) {
      // The coordinator's release knows no tickets, or the change will get its own rejection.
      request = change;
    }
    return false;
  }
}
