package io.tidemark.failover.internal;

import akka.actor.ActorContext;
import akka.actor.ActorRef;
import akka.actor.PoisonPill;
import akka.actor.Props;
import akka.cluster.Cluster;
import akka.cluster.DowningProvider;
import io.tidemark.failover.internal.lease.DowningRule;
import io.tidemark.internal.text.EscapingLogger;
import java.time.Duration;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import scala.Option;

/**
 * Starts and stops the application's downing provider, usually Akka's split-brain resolver.
 *
 * <p>Once all cluster members have fast failover, Tidemark's controller quorum decides which
 * members are downed. The provider must not run then, because it could keep the opposite side of a
 * network partition. It is still needed while some members lack fast failover, as during a rolling
 * deployment (see {@link DowningRule}). Akka cannot pause a provider, so this class stops the actor
 * that Akka has started for it, and starts the same actor as a child of Tidemark's failover actor
 * whenever the provider is needed.
 */
final class DowningProviderSwitch {
  private static final Logger LOG = EscapingLogger.of(DowningProviderSwitch.class);
  private static final String ORIGINAL_ACTOR_PATH = "/system/cluster/core/daemon/downingProvider";

  private final ActorContext context;
  private final DowningProvider provider;
  private final EntityLeaseGate gate;
  private final Duration removalMargin;

  /**
   * The provider's actor that this class has started, or null while the controller quorum decides.
   */
  private @Nullable ActorRef providerActor;

  private boolean hasStoppedOriginal;

  DowningProviderSwitch(ActorContext context, Duration stableAfter) {
    this.context = context;
    this.provider = Cluster.get(context.system()).downingProvider();
    this.gate = EntityLeaseGate.of(context.system());
    // A margin above the 1 ms of tidemark-failover.conf is the application's own. Akka always
    // applies
    // that margin, so do not add a second one.
    long providerMarginMs = provider.downRemovalMargin().toMillis();
    this.removalMargin = providerMarginMs > 1 ? Duration.ZERO : stableAfter;
    if (providerMarginMs > 1) {
      LOG.warn(
          "The downing provider {} has a removal margin of {} ms, which delays every failover of"
              + " entities. Remove your setting akka.cluster.down-removal-margin, and let a custom"
              + " provider return the value of that setting",
          provider.getClass().getName(),
          providerMarginMs);
    }
  }

  /**
   * Stops the downing provider if the rule leaves downing to the controller quorum, and otherwise
   * starts it. The removal margin applies only while the provider runs.
   */
  void applyRule(DowningRule rule) {
    // Wait until this node has joined, because before that Akka's cluster daemon may not have
    // created the provider's actor, and the stop message would be lost.
    if (!hasStoppedOriginal && Cluster.get(context.system()).state().members().nonEmpty()) {
      hasStoppedOriginal = true;
      if (provider.downingActorProps().isDefined()) {
        context
            .actorSelection(ORIGINAL_ACTOR_PATH)
            .tell(PoisonPill.getInstance(), ActorRef.noSender());
      }
    }
    boolean isProviderInCharge = rule != DowningRule.QUORUM;
    gate.setRemovalMargin(isProviderInCharge ? removalMargin : Duration.ZERO);
    if (isProviderInCharge && providerActor == null) {
      Option<Props> props = provider.downingActorProps();
      if (props.isEmpty()) {
        LOG.warn(
            "Nothing removes dead members while fast failover is inactive, because this cluster"
                + " has no downing provider. Add tidemark-failover.conf to the remaining members."
                + " If a member dies before fast failover is active, restart it at the same"
                + " address or down it manually, so that its entities can move");
      }
      providerActor =
          context.actorOf(withDispatcher(props.isDefined() ? props.get() : Props.empty()));
    } else if (!isProviderInCharge && providerActor != null) {
      context.stop(providerActor);
      providerActor = null;
    }
  }

  /**
   * Keeps the provider's actor off the default dispatcher, where blocking application code could
   * delay a downing decision.
   */
  private static Props withDispatcher(Props props) {
    return props.deploy().dispatcher().isEmpty()
        ? props.withDispatcher("akka.actor.internal-dispatcher")
        : props;
  }
}
