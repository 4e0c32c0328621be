package io.tidemark.simulation.mutant;

import io.tidemark.common.ErrorCode;
import io.tidemark.entities.internal.lease.EndedSessions;
import io.tidemark.entities.internal.lease.SessionLease;
import io.tidemark.internal.metadata.RegisteredBroker;
import io.tidemark.internal.protocol.controller.ClockReading;
import io.tidemark.internal.protocol.controller.ControllerRequest;
import io.tidemark.internal.protocol.controller.ControllerRequest.ConfirmSession;
import io.tidemark.internal.protocol.controller.ControllerRequest.Heartbeat;
import io.tidemark.internal.protocol.controller.ControllerResponse;
import io.tidemark.internal.protocol.controller.ControllerResponse.HeartbeatAnswered;
import io.tidemark.internal.protocol.controller.ControllerResponse.SessionConfirmed;
import io.tidemark.simulation.MutationPoints;
import io.tidemark.simulation.SimulatedQuorumMember;
import java.util.List;

/**
 * Deliberate bugs in the lease that permits a node to run sharded entities. Each lets others take
 * over while the holder still considers its lease valid, so that an entity could run twice. Tests
 * enable one {@link Mutant} at a time, to prove that the simulator detects it.
 */
final class LeaseMutants {
  private LeaseMutants() {}

  /** The lease begins when the answer comes. */
  static final class FromAnswer extends MutationPoints {
    @Override
    public SessionLease lease() {
      return new SessionLease() {
        @Override
        protected void renew(long askedAt, long timeoutNanos, long now) {
          super.renew(now, timeoutNanos, now);
        }
      };
    }
  }

  /** A heartbeat response renews the lease, although it may come from a replaced controller. */
  static final class Unconfirmed extends MutationPoints {
    @Override
    public ControllerRequest controllerRequest(
        SimulatedQuorumMember controller, ControllerRequest request) {
      if (request instanceof ConfirmSession confirm) {
        RegisteredBroker broker = controller.image().brokers().get(confirm.brokerId());
        long epoch = broker == null ? -1 : broker.epoch();
        return new Heartbeat(confirm.brokerId(), epoch, 0, false, List.of(), ClockReading.NONE);
      }
      return request;
    }

    @Override
    public SessionLease lease() {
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
  static final class ReportAccepted extends MutationPoints {
    @Override
    public EndedSessions endedSessions(long sessionNanos) {
      return new EndedSessions(sessionNanos) {
        @Override
        protected long reportedLeaseNanos(long session) {
          return 0;
        }
      };
    }
  }
}
