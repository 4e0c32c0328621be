package io.tidemark.simulation.mutant;

import io.tidemark.internal.broker.BrokerCore;
import io.tidemark.internal.broker.BrokerEffect;
import io.tidemark.internal.broker.BrokerInput;
import io.tidemark.internal.metadata.MetadataImage;
import io.tidemark.internal.metadata.RegisteredBroker;
import io.tidemark.internal.protocol.PartitionId;
import io.tidemark.internal.protocol.controller.ControllerRequest.ReportReplicas;
import io.tidemark.internal.replica.model.PartitionView;
import io.tidemark.internal.replica.model.ReplicaNotice;
import io.tidemark.simulation.MutationPoints;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/**
 * Deliberate bugs in how a broker handles restarts and failed logs, such as not reporting a failure
 * to the controller. Tests enable one {@link Mutant} at a time, to prove that the simulator detects
 * it.
 */
final class BrokerMutants {
  private BrokerMutants() {}

  /** A broker goes by metadata that speaks of an older incarnation of it. */
  static final class SameEpochAfterRestart extends MutationPoints {
    @Override
    public BrokerCore broker(BrokerCore.Setup setup) {
      return new BrokerCore(setup) {
        @Override
        protected long viewEpoch(MetadataImage known) {
          RegisteredBroker self = known.brokers().get(setup.registration().brokerId());
          return self == null ? -1 : self.epoch();
        }
      };
    }
  }

  /** A leader whose log failed goes on in the same epoch with what it recovers. */
  static final class LeadAgainAfterLogFailure extends MutationPoints {
    @Override
    public BrokerCore broker(BrokerCore.Setup setup) {
      return new BrokerCore(setup) {
        @Override
        protected boolean mayTake(PartitionView view) {
          return true;
        }
      };
    }
  }

  /** A broker is silent as long as one of its logs does not work. */
  static final class LogFailureEndsHeartbeats extends MutationPoints {
    @Override
    public BrokerCore broker(BrokerCore.Setup setup) {
      return new BrokerCore(setup) {
        private final Set<PartitionId> failed = new HashSet<>();

        @Override
        public List<BrokerEffect> noticed(ReplicaNotice input, long now) {
          if (input instanceof ReplicaNotice.ReplicaFailed failure) {
            failed.add(failure.partition());
          } else if (input instanceof ReplicaNotice.ReplicaRecovered recovered) {
            failed.remove(recovered.partition());
          }
          return super.noticed(input, now);
        }

        @Override
        public List<BrokerEffect> on(BrokerInput input, long now) {
          boolean isSilent = input instanceof BrokerInput.TimePassed && !failed.isEmpty();
          return isSilent ? List.of() : super.on(input, now);
        }
      };
    }
  }

  /** The controller does not learn of a log that failed, and counts on its replica. */
  static final class LogFailureNotReported extends MutationPoints {
    @Override
    public BrokerCore broker(BrokerCore.Setup setup) {
      return new BrokerCore(setup) {
        @Override
        public List<BrokerEffect> on(BrokerInput input, long now) {
          return super.on(input, now).stream().filter(it -> !isReport(it)).toList();
        }

        @Override
        public List<BrokerEffect> noticed(ReplicaNotice notice, long now) {
          return super.noticed(notice, now).stream().filter(it -> !isReport(it)).toList();
        }
      };
    }

    private static boolean isReport(BrokerEffect effect) {
      return effect instanceof BrokerEffect.AskController ask
          && ask.request() instanceof ReportReplicas;
    }
  }

  /** A damaged log is deleted before the controller has stopped to count on it. */
  static final class DamagedLogDeletedTooEarly extends MutationPoints {
    @Override
    public BrokerCore broker(BrokerCore.Setup setup) {
      return new BrokerCore(setup) {
        @Override
        public List<BrokerEffect> noticed(ReplicaNotice input, long now) {
          List<BrokerEffect> effects = super.noticed(input, now);
          if (input instanceof ReplicaNotice.ReplicaFailed failure && failure.damaged()) {
            effects.add(new BrokerEffect.QuarantineLog(failure.partition()));
          }
          return effects;
        }
      };
    }
  }
}
