package io.tidemark.simulation.mutant;

import static io.tidemark.simulation.Simulation.MS;

import io.tidemark.entities.internal.lease.ClusterMembershipView;
import io.tidemark.entities.internal.lease.ClusterMembershipView.Observation;
import io.tidemark.entities.internal.lease.EndedSessions;
import io.tidemark.entities.internal.lease.FailoverCore;
import io.tidemark.entities.internal.lease.FailoverCore.Setup;
import io.tidemark.entities.internal.lease.FailoverEffect;
import io.tidemark.entities.internal.lease.KeepMajorityFallback;
import io.tidemark.entities.internal.lease.SessionLease;
import io.tidemark.internal.controller.ControllerCore;
import io.tidemark.internal.controller.decision.ControllerInput;
import io.tidemark.internal.metadata.RegisteredBroker;
import io.tidemark.internal.protocol.controller.ControllerRequest;
import io.tidemark.internal.protocol.controller.ControllerRequest.RegisterBroker;
import io.tidemark.internal.protocol.controller.ControllerRequest.RevokeLease;
import io.tidemark.simulation.MutationPoints;
import io.tidemark.simulation.SimulatedLeaseHolder;
import io.tidemark.simulation.SimulatedQuorumMember;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/**
 * Deliberate bugs in deciding which node must shut down so that others can take over its sharded
 * entities. Most of them shut down a healthy node. Tests enable one {@link Mutant} at a time, to
 * prove that the simulator detects it.
 */
final class FailoverMutants {
  private FailoverMutants() {}

  /** A process may replace a registration that it has not read. */
  static final class LateRegistration extends MutationPoints {
    @Override
    public ControllerRequest controllerRequest(
        SimulatedQuorumMember controller, ControllerRequest request) {
      return request instanceof RegisterBroker it ? it.at(Long.MAX_VALUE) : request;
    }
  }

  /** A lease is revoked although its broker has returned. */
  static final class LateRevocation extends MutationPoints {
    @Override
    public ControllerRequest controllerRequest(
        SimulatedQuorumMember controller, ControllerRequest request) {
      return request instanceof RevokeLease it
          ? new RevokeLease(it.brokerId(), it.heirId(), Long.MAX_VALUE)
          : request;
    }
  }

  /** The controller does not notice its pause, because inputs without an effect fill it. */
  static final class OwnPauseCounts extends MutationPoints {
    @Override
    public void controllerWaited(ControllerCore controller, long from, long to) {
      for (long at = from; at < to; at += 100 * MS) {
        controller.on(new ControllerInput.Committed(0), at);
      }
    }
  }

  /** A node shuts down when it is fenced, even if no other node takes over its entities. */
  static final class FenceEndsNode extends MutationPoints {
    @Override
    public FailoverCore failover(
        Setup node, SessionLease lease, EndedSessions ended, KeepMajorityFallback rule) {
      return new FailoverCore(node, lease, ended, rule, 0) {
        @Override
        public List<FailoverEffect> metadataChanged(
            long offset, Collection<RegisteredBroker> all, long now) {
          var worse = all.stream().map(it -> it.interrupted() ? it.asRevoked() : it).toList();
          return super.metadataChanged(offset, worse, now);
        }
      };
    }
  }

  /** A node treats other members' reports of unreachable nodes as its own observations. */
  static final class AnyObservation extends MutationPoints {
    @Override
    public FailoverCore failover(
        Setup node, SessionLease lease, EndedSessions ended, KeepMajorityFallback rule) {
      return new FailoverCore(node, lease, ended, rule, 0) {
        @Override
        public List<FailoverEffect> timePassed(ClusterMembershipView cluster, long now) {
          Set<Observation> own = new HashSet<>();
          cluster.unreachable().forEach(it -> own.add(new Observation(node.uid(), it.subject())));
          return super.timePassed(
              new ClusterMembershipView(cluster.up(), cluster.others(), own, cluster.plain()), now);
        }
      };
    }
  }

  /** A node does not see how many links of another one are broken. */
  static final class LinksNotCounted extends MutationPoints {
    @Override
    public FailoverCore failover(
        Setup node, SessionLease lease, EndedSessions ended, KeepMajorityFallback rule) {
      return new FailoverCore(node, lease, ended, rule, 0) {
        @Override
        public List<FailoverEffect> timePassed(ClusterMembershipView cluster, long now) {
          Set<Observation> own = new HashSet<>(cluster.unreachable());
          own.removeIf(it -> it.observer() != node.uid() && it.subject() != node.uid());
          return super.timePassed(
              new ClusterMembershipView(cluster.up(), cluster.others(), own, cluster.plain()), now);
        }
      };
    }
  }

  /** The time without a controller quorum counts towards how long a link has been broken. */
  static final class OutageCounts extends MutationPoints {
    @Override
    public FailoverCore failover(
        Setup node, SessionLease lease, EndedSessions ended, KeepMajorityFallback rule) {
      return new FailoverCore(node, lease, ended, rule, 0) {
        @Override
        protected void observe(ClusterMembershipView cluster, boolean leased, long now) {
          super.observe(cluster, true, now);
        }
      };
    }
  }

  /** The first nodes that return from an outage take over from the others. */
  static final class NoCaution extends MutationPoints {
    @Override
    public KeepMajorityFallback keepMajority(Setup node, List<String> voters) {
      return new KeepMajorityFallback(
          node.uid(), node.address(), () -> voters, SimulatedLeaseHolder.STABLE) {
        @Override
        protected long caution(long unleasedNanos) {
          return 0;
        }
      };
    }
  }

  /** A node takes over before it can know that it is on the smaller side. */
  static final class FirstLossDecides extends MutationPoints {
    @Override
    public KeepMajorityFallback keepMajority(Setup node, List<String> voters) {
      return new KeepMajorityFallback(
          node.uid(), node.address(), () -> voters, SimulatedLeaseHolder.STABLE) {
        @Override
        protected boolean mayLoseMore(long sinceLastLossNanos) {
          return false;
        }
      };
    }
  }

  /** The smaller side continues as soon as the others have leases again. */
  static final class NeverOverruled extends MutationPoints {
    @Override
    public KeepMajorityFallback keepMajority(Setup node, List<String> voters) {
      return new KeepMajorityFallback(
          node.uid(), node.address(), () -> voters, SimulatedLeaseHolder.STABLE) {
        @Override
        protected boolean isOverruledAfter(long outnumberedNanos) {
          return false;
        }
      };
    }
  }

  /** A node that was outnumbered for long always restarts. */
  static final class NeverKept extends MutationPoints {
    @Override
    public KeepMajorityFallback keepMajority(Setup node, List<String> voters) {
      return new KeepMajorityFallback(
          node.uid(), node.address(), () -> voters, SimulatedLeaseHolder.STABLE) {
        @Override
        protected boolean areMost(int some, int all) {
          return false;
        }
      };
    }
  }

  /** A member counts as silent although another process has its address. */
  static final class SuccessorIgnored extends MutationPoints {
    @Override
    public KeepMajorityFallback keepMajority(Setup node, List<String> voters) {
      return new KeepMajorityFallback(
          node.uid(), node.address(), () -> voters, SimulatedLeaseHolder.STABLE) {
        @Override
        protected void replaced(long member) {}
      };
    }
  }
}
