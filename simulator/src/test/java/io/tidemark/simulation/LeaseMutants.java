package io.tidemark.simulation;

import io.tidemark.common.ErrorCode;
import io.tidemark.entities.lease.EndedSessions;
import io.tidemark.entities.lease.SessionLease;
import io.tidemark.metadata.Broker;
import io.tidemark.protocol.ClockReading;
import io.tidemark.protocol.ControllerRequest;
import io.tidemark.protocol.ControllerRequest.ConfirmSession;
import io.tidemark.protocol.ControllerRequest.Heartbeat;
import io.tidemark.protocol.ControllerResponse;
import io.tidemark.protocol.ControllerResponse.HeartbeatAnswered;
import io.tidemark.protocol.ControllerResponse.SessionConfirmed;
import java.util.List;

/** How two nodes can come to do the same work. */
final class LeaseMutants {
  private LeaseMutants() {}

  /** The lease begins when the answer comes. */
  static final class FromAnswer extends Rules {
    @Override
    SessionLease lease() {
      return new SessionLease() {
        @Override
        protected void renew(long askedAt, long timeoutNanos, long now) {
          super.renew(now, timeoutNanos, now);
        }
      };
    }
  }

  /** The answer to a heartbeat counts, which a controller gives that was replaced. */
  static final class Unconfirmed extends Rules {
    @Override
    ControllerRequest controllerRequest(QuorumShell controller, ControllerRequest request) {
      if (request instanceof ConfirmSession confirm) {
        Broker broker = controller.image().brokers().get(confirm.brokerId());
        long epoch = broker == null ? -1 : broker.epoch();
        return new Heartbeat(confirm.brokerId(), epoch, 0, false, List.of(), ClockReading.NONE);
      }
      return request;
    }

    @Override
    SessionLease lease() {
      return new SessionLease() {
        @Override
        public void answered(long id, ControllerResponse response, long now) {
          boolean counts = response instanceof HeartbeatAnswered beat && !beat.fenced();
          super.answered(id, counts ? new SessionConfirmed(ErrorCode.NONE, 900) : response, now);
        }
      };
    }
  }

  /** A lease counts as over as soon as it is revoked, also if its broker was not silent. */
  static final class ReportAccepted extends Rules {
    @Override
    EndedSessions endedSessions(long sessionNanos) {
      return new EndedSessions(sessionNanos) {
        @Override
        protected long reportedLeaseNanos(long session) {
          return 0;
        }
      };
    }
  }
}
