package io.tidemark.internal.protocol.controller;

import io.tidemark.common.ErrorCode;
import io.tidemark.internal.protocol.controller.ControllerRequest.Change;
import io.tidemark.internal.protocol.controller.ControllerRequest.ConfirmMetadataOffset;
import io.tidemark.internal.protocol.controller.ControllerRequest.TicketedChange;
import io.tidemark.internal.protocol.controller.ControllerResponse.TicketExpired;
import io.tidemark.internal.protocol.controller.ControllerResponse.TicketIssued;
import io.tidemark.internal.protocol.metadata.MetadataOffsets;
import java.util.UUID;

/**
 * The sender's side of one change of the metadata. It first asks the controller for a {@link
 * ChangeTicket}, and then sends the change with that ticket and an ID, as often and through as many
 * brokers as necessary. A change travels without a ticket only while some node runs a release that
 * knows none. This class is not thread-safe.
 *
 * <p>Invariant: at most one of the call's tickets is valid, because it asks for another only after
 * a controller has declared the previous one expired. The controller that decides the change thus
 * also receives all copies that could still be carried out.
 */
public final class ChangeCall {
  private final UUID id;
  private final Change change;
  private ControllerRequest request = newTicketRequest();
  private long firstTicketOffset = MetadataOffsets.NONE;

  /**
   * Begins a call.
   *
   * @param id a random ID that no other call has
   */
  public ChangeCall(UUID id, Change change) {
    this.id = id;
    this.change = change;
  }

  private static ControllerRequest newTicketRequest() {
    return new ConfirmMetadataOffset(/* wantsTicket= */ true);
  }

  /** Returns the request to send now, and to repeat until there is a response. */
  public ControllerRequest request() {
    return request;
  }

  public boolean hasTicket() {
    return request instanceof TicketedChange;
  }

  /**
   * Handles a response, and returns whether it is the call's result. Otherwise, the caller goes on
   * with {@link #request}.
   *
   * @param sent the very object from {@link #request} to which this is the response
   */
  @SuppressWarnings("ReferenceEquality") // Equal requests for a ticket belong to different steps.
  public boolean handleResponse(ControllerRequest sent, ControllerResponse response) {
    if (sent != request) {
      // A rejection under an earlier ticket says nothing about the copies with the current ticket.
      return false;
    }
    if (response instanceof TicketExpired) {
      request = newTicketRequest();
      return false;
    }
    if (!(sent instanceof ConfirmMetadataOffset) || response.error() != ErrorCode.NONE) {
      return true;
    }
    request = response instanceof TicketIssued issued ? withTicket(issued.ticket()) : change;
    return false;
  }

  private TicketedChange withTicket(ChangeTicket ticket) {
    TicketedChange ticketed = new TicketedChange(id, ticket, firstTicketOffset, change);
    if (firstTicketOffset == MetadataOffsets.NONE) {
      firstTicketOffset = ticket.metadataOffset();
    }
    return ticketed;
  }
}
