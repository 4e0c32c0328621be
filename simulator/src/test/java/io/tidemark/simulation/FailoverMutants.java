package io.tidemark.simulation;

import static io.tidemark.simulation.Simulation.MS;

import io.tidemark.controller.ControllerCore;
import io.tidemark.controller.ControllerInput;
import io.tidemark.entities.lease.EndedSessions;
import io.tidemark.entities.lease.FailoverCore;
import io.tidemark.entities.lease.FailoverCore.Setup;
import io.tidemark.entities.lease.FailoverEffect;
import io.tidemark.entities.lease.KeepMajority;
import io.tidemark.entities.lease.Membership;
import io.tidemark.entities.lease.Membership.Observation;
import io.tidemark.entities.lease.SessionLease;
import io.tidemark.metadata.Broker;
import io.tidemark.protocol.ControllerRequest;
import io.tidemark.protocol.ControllerRequest.RegisterBroker;
import io.tidemark.protocol.ControllerRequest.RevokeLease;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/** How a healthy node can come to end. */
final class FailoverMutants {
  private FailoverMutants() {}

  /** A process may replace a registration that it has not read. */
  static final class LateRegistration extends Rules {
    @Override
    ControllerRequest controllerRequest(QuorumShell controller, ControllerRequest request) {
      return request instanceof RegisterBroker it ? it.at(Long.MAX_VALUE) : request;
    }
  }

  /** A lease is revoked although its broker has returned. */
  static final class LateRevocation extends Rules {
    @Override
    ControllerRequest controllerRequest(QuorumShell controller, ControllerRequest request) {
      return request instanceof RevokeLease it
          ? new RevokeLease(it.brokerId(), it.heirId(), Long.MAX_VALUE)
          : request;
    }
  }

  /** The controller does not notice its pause, because inputs without an effect fill it. */
  static final class OwnPauseCounts extends Rules {
    @Override
    void controllerWaited(ControllerCore controller, long from, long to) {
      for (long at = from; at < to; at += 100 * MS) {
        controller.on(new ControllerInput.Committed(0), at);
      }
    }
  }

  /** A node ends when it is fenced, whether anybody takes over or not. */
  static final class FenceEndsNode extends Rules {
    @Override
    FailoverCore failover(Setup node, SessionLease lease, EndedSessions ended, KeepMajority rule) {
      return new FailoverCore(node, lease, ended, rule, 0) {
        @Override
        public List<FailoverEffect> metadataChanged(long offset, Collection<Broker> all, long now) {
          var worse = all.stream().map(it -> it.interrupted() ? it.asRevoked() : it).toList();
          return super.metadataChanged(offset, worse, now);
        }
      };
    }
  }

  /** A node takes each member's observation for its own. */
  static final class AnyObservation extends Rules {
    @Override
    FailoverCore failover(Setup node, SessionLease lease, EndedSessions ended, KeepMajority rule) {
      return new FailoverCore(node, lease, ended, rule, 0) {
        @Override
        public List<FailoverEffect> timePassed(Membership cluster, long now) {
          Set<Observation> own = new HashSet<>();
          cluster.unreachable().forEach(it -> own.add(new Observation(node.uid(), it.subject())));
          return super.timePassed(new Membership(cluster.up(), cluster.others(), own), now);
        }
      };
    }
  }

  /** A node does not see how many links of another one are broken. */
  static final class LinksNotCounted extends Rules {
    @Override
    FailoverCore failover(Setup node, SessionLease lease, EndedSessions ended, KeepMajority rule) {
      return new FailoverCore(node, lease, ended, rule, 0) {
        @Override
        public List<FailoverEffect> timePassed(Membership cluster, long now) {
          Set<Observation> own = new HashSet<>(cluster.unreachable());
          own.removeIf(it -> it.observer() != node.uid() && it.subject() != node.uid());
          return super.timePassed(new Membership(cluster.up(), cluster.others(), own), now);
        }
      };
    }
  }

  /** The time without a quorum counts against a link. */
  static final class OutageCounts extends Rules {
    @Override
    FailoverCore failover(Setup node, SessionLease lease, EndedSessions ended, KeepMajority rule) {
      return new FailoverCore(node, lease, ended, rule, 0) {
        @Override
        protected void observe(Membership cluster, boolean leased, long now) {
          super.observe(cluster, true, now);
        }
      };
    }
  }

  /** The first nodes that return from an outage take over from the others. */
  static final class NoCaution extends Rules {
    @Override
    KeepMajority keepMajority(Setup node, List<String> voters) {
      return new KeepMajority(node.uid(), node.address(), () -> voters, SessionShell.STABLE) {
        @Override
        protected long caution(long unleasedNanos) {
          return 0;
        }
      };
    }
  }

  /** A node takes over before it can know that it is on the smaller side. */
  static final class FirstLossDecides extends Rules {
    @Override
    KeepMajority keepMajority(Setup node, List<String> voters) {
      return new KeepMajority(node.uid(), node.address(), () -> voters, SessionShell.STABLE) {
        @Override
        protected boolean mayLoseMore(long sinceLastLossNanos) {
          return false;
        }
      };
    }
  }

  /** The smaller side continues as soon as the others have leases again. */
  static final class NeverOverruled extends Rules {
    @Override
    KeepMajority keepMajority(Setup node, List<String> voters) {
      return new KeepMajority(node.uid(), node.address(), () -> voters, SessionShell.STABLE) {
        @Override
        protected boolean isOverruledAfter(long outnumberedNanos) {
          return false;
        }
      };
    }
  }

  /** A node that was outnumbered for long always restarts. */
  static final class NeverKept extends Rules {
    @Override
    KeepMajority keepMajority(Setup node, List<String> voters) {
      return new KeepMajority(node.uid(), node.address(), () -> voters, SessionShell.STABLE) {
        @Override
        protected boolean areMost(int some, int all) {
          return false;
        }
      };
    }
  }

  /** A member counts as silent although another process has its address. */
  static final class SuccessorIgnored extends Rules {
    @Override
    KeepMajority keepMajority(Setup node, List<String> voters) {
      return new KeepMajority(node.uid(), node.address(), () -> voters, SessionShell.STABLE) {
        @Override
        protected void replaced(long member) {}
      };
    }
  }
}
