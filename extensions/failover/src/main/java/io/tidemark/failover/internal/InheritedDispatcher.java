package io.tidemark.failover.internal;

import akka.dispatch.DispatcherConfigurator;
import akka.dispatch.DispatcherPrerequisites;
import akka.dispatch.Dispatchers;
import akka.dispatch.MessageDispatcher;
import akka.dispatch.MessageDispatcherConfigurator;
import com.typesafe.config.Config;
import com.typesafe.config.ConfigValueFactory;

/**
 * Replaces Akka's default dispatcher, so that sharded entities, singletons and everything they
 * start run on threads with large stacks, without any change to their code.
 *
 * <p>Entities need such stacks because Akka unstashes commands recursively (see {@link
 * DeepStackExecutor}). Shards and singleton managers are configured to run on these threads. When
 * Akka looks up the default dispatcher from such a thread, this class returns the entities'
 * dispatcher; all other callers get ordinary threads.
 *
 * <p>This also identifies the streams that an entity starts with the system's materializer, which
 * are not its children. With fast failover, their mailbox ({@link InheritedMailbox.ForStreams})
 * recognizes them by their dispatcher, and pauses them together with the entity while the node has
 * no lease.
 */
public final class InheritedDispatcher extends MessageDispatcherConfigurator
    implements CustomDispatchers.Owner {
  static final String ID = "tidemark.entity-children";

  private final CustomDispatchers customDispatchers = new CustomDispatchers();
  private final MessageDispatcher ordinaryDispatcher;
  private final MessageDispatcher entityDispatcher;

  /**
   * Creates the ordinary dispatcher and the entities' dispatcher. Akka also calls this constructor
   * for every other dispatcher that configures no type, which then uses its own threads for all
   * actors.
   */
  public InheritedDispatcher(Config config, DispatcherPrerequisites prerequisites) {
    super(config, prerequisites);
    ordinaryDispatcher = new LeaseCheckingDispatcher(this, this);
    Config entityDispatcherConfig =
        prerequisites
            .settings()
            .config()
            .getConfig("tidemark.entity-dispatcher")
            .withValue("id", ConfigValueFactory.fromAnyRef(ID))
            .withFallback(config);
    if (config.getString("id").equals(Dispatchers.DefaultDispatcherId())) {
      entityDispatcher =
          new LeaseCheckingDispatcher(
              this, new DispatcherConfigurator(entityDispatcherConfig, prerequisites));
    } else {
      entityDispatcher = ordinaryDispatcher;
    }
  }

  @Override
  public MessageDispatcher dispatcher() {
    return DeepStackExecutor.ownsCurrentThread() || customDispatchers.ownsCurrentThread()
        ? entityDispatcher
        : ordinaryDispatcher;
  }

  @Override
  public CustomDispatchers customDispatchers() {
    return customDispatchers;
  }
}
