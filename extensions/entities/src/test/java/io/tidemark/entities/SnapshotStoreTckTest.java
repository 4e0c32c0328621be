package io.tidemark.entities;

import akka.actor.ActorSystem;
import akka.persistence.japi.snapshot.JavaSnapshotStoreSpec;
import com.typesafe.config.ConfigFactory;
import java.util.UUID;

/** Runs the snapshot suite of Akka's Technology Compatibility Kit on the replicated journal. */
public class SnapshotStoreTckTest extends JavaSnapshotStoreSpec {
  private final String runId = UUID.randomUUID().toString();

  public SnapshotStoreTckTest() {
    super(ConfigFactory.empty());
  }

  @Override
  public ActorSystem system() {
    return TckNode.system();
  }

  /** The snapshot store outlives this suite, so each run needs persistence IDs of its own. */
  @Override
  public String pid() {
    return runId + super.pid();
  }

  /** Leaves the node running, because other tests use it too. */
  @Override
  public void afterAll() {}
}
