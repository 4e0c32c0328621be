package io.tidemark.entities;

import akka.actor.ActorSystem;
import akka.persistence.CapabilityFlag;
import akka.persistence.japi.journal.JavaJournalPerfSpec;
import com.typesafe.config.ConfigFactory;
import java.util.UUID;

/**
 * The performance suite of Akka's Technology Compatibility Kit, for the replicated journal.
 *
 * <p>Akka's constructor already needs the actor system, and Surefire constructs a suite merely to
 * list its tests, even if it then excludes them. To avoid starting a node for that, this class has
 * a name that Surefire does not look for. Tests run it with {@link TckNode#run} on a {@link
 * ClassicNode}.
 */
public class PerformanceTck extends JavaJournalPerfSpec {
  private static final int EVENTS = Integer.getInteger("tidemark.tck.events", 100);

  private final String runId = UUID.randomUUID().toString();

  public PerformanceTck() {
    super(ConfigFactory.empty());
  }

  @Override
  public ActorSystem system() {
    return TckNode.system();
  }

  /** The journal outlives this suite, so each run needs persistence IDs of its own. */
  @Override
  public String pid() {
    return runId + super.pid();
  }

  @Override
  public CapabilityFlag supportsRejectingNonSerializableObjects() {
    return CapabilityFlag.on();
  }

  @Override
  public int eventsCount() {
    return EVENTS;
  }

  @Override
  public int measurementIterations() {
    return 1;
  }

  @Override
  public long awaitDurationMillis() {
    return 60_000;
  }

  /** Leaves the node running, because the test that started it also stops it. */
  @Override
  public void afterAll() {}
}
