package io.tidemark.failover.internal;

import static io.tidemark.interleavings.Races.race;
import static io.tidemark.interleavings.Races.require;

import akka.actor.ActorPath;
import akka.actor.ActorRef;
import akka.actor.Address;
import akka.actor.RootActorPath;
import akka.actor.ScalaActorRef;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;

/** The scenarios for {@link EntityLeaseGate} that {@code InterleavingsTest} explores. */
public final class EntityLeaseGateRaces {
  private static final ActorPath PATH = new RootActorPath(new Address("test", "races"), "/");

  private final EntityLeaseGate gate = new EntityLeaseGate(Duration.ZERO);
  private final Entity entity = new Entity();
  private boolean isAdmitted;

  public static List<Runnable> scenarios() {
    return List.of(
        () ->
            new EntityLeaseGateRaces().an_entity_does_not_miss_a_concurrent_renewal_of_the_lease());
  }

  private void an_entity_does_not_miss_a_concurrent_renewal_of_the_lease() {
    gate.enable();
    // Lincheck replaces the clock, but not in the constructor, so let the lease expire again.
    gate.openUntil(System.nanoTime());
    require(!gate.isOpen(), "the lease has expired");
    long expiry = System.nanoTime() + TimeUnit.DAYS.toNanos(1);

    race(() -> isAdmitted = gate.admitOrWakeLater(entity), () -> gate.openUntil(expiry));

    require(isAdmitted || entity.isWoken, "the entity runs, or is woken");
  }

  @SuppressWarnings("deprecation") // Every ActorRef needs ScalaActorRef and isTerminated.
  private static final class Entity extends ActorRef implements ScalaActorRef {
    boolean isWoken;

    @Override
    public void $bang(Object message, ActorRef sender) {
      isWoken = true;
    }

    @Override
    public ActorPath path() {
      return PATH;
    }

    @Override
    public boolean isTerminated() {
      return false;
    }
  }
}
