package io.tidemark.failover.internal.lease;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.common.ErrorCode;
import io.tidemark.internal.protocol.controller.ControllerResponse.Failed;
import io.tidemark.internal.protocol.controller.ControllerResponse.SessionConfirmed;
import java.util.OptionalLong;
import org.junit.jupiter.api.Test;

class SessionLeaseTest {
  private static final long MS = 1_000_000;
  private static final SessionConfirmed CONFIRMED = new SessionConfirmed(ErrorCode.NONE, 2_000);

  private final SessionLease lease = new SessionLease();

  @Test
  void the_lease_is_invalid_before_the_first_response() {
    assertFalse(lease.isValid(0));
    assertEquals(OptionalLong.of(1), lease.startRenewalIfDue(0));
    assertFalse(lease.isValid(1));
  }

  @Test
  void the_lease_counts_from_the_time_of_the_request_and_expires_before_the_broker_session() {
    lease.startRenewalIfDue(100 * MS);
    lease.handleRenewalResponse(1, CONFIRMED, 900 * MS);

    assertTrue(lease.isValid(1_900 * MS - 1));
    assertFalse(lease.isValid(1_900 * MS));
  }

  @Test
  void the_lease_is_renewed_before_it_expires() {
    lease.startRenewalIfDue(0);
    lease.handleRenewalResponse(1, CONFIRMED, 5 * MS);

    assertEquals(OptionalLong.empty(), lease.startRenewalIfDue(399 * MS));
    assertEquals(OptionalLong.of(2), lease.startRenewalIfDue(400 * MS));
    lease.handleRenewalResponse(2, CONFIRMED, 405 * MS);
    assertTrue(lease.isValid(2_100 * MS));
  }

  @Test
  void a_late_response_to_an_older_request_does_not_shorten_the_lease() {
    lease.startRenewalIfDue(0);
    lease.startRenewalIfDue(400 * MS);
    lease.handleRenewalResponse(2, CONFIRMED, 405 * MS);
    lease.handleRenewalResponse(1, CONFIRMED, 500 * MS);

    assertTrue(lease.isValid(2_100 * MS));
  }

  @Test
  void a_slow_response_still_grants_a_lease_if_the_session_timeout_is_long() {
    for (long now = 0; now <= 5_000 * MS; now += 400 * MS) {
      lease.startRenewalIfDue(now);
    }
    lease.handleRenewalResponse(1, new SessionConfirmed(ErrorCode.NONE, 20_000), 5_000 * MS);

    assertTrue(lease.isValid(17_000 * MS));
  }

  @Test
  void a_rejected_lease_request_is_retried_soon() {
    lease.startRenewalIfDue(0);
    lease.handleRenewalResponse(1, new Failed(ErrorCode.STALE_BROKER_EPOCH, "fenced"), 5 * MS);

    assertEquals(OptionalLong.of(2), lease.startRenewalIfDue(105 * MS));
  }

  @Test
  void a_revoked_lease_is_never_renewed() {
    lease.startRenewalIfDue(0);
    lease.end();
    lease.handleRenewalResponse(1, CONFIRMED, 5 * MS);

    assertFalse(lease.isValid(6 * MS));
    assertEquals(OptionalLong.empty(), lease.startRenewalIfDue(1_000 * MS));
  }
}
