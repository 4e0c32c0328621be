package io.tidemark.entities;

import akka.actor.ActorSystem;
import akka.persistence.CapabilityFlag;
import akka.persistence.japi.journal.JavaJournalSpec;
import com.typesafe.config.ConfigFactory;
import java.util.UUID;

/** Runs the journal suite of Akka's Technology Compatibility Kit on the replicated journal. */
public class JournalTckTest extends JavaJournalSpec {
  private final String runId = UUID.randomUUID().toString();

  public JournalTckTest() {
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

  /** Leaves the node running, because other tests use it too. */
  @Override
  public void afterAll() {}
}
