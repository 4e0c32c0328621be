package io.tidemark.entities.internal.failover;

import akka.dispatch.DispatcherConfigurator;
import akka.dispatch.DispatcherPrerequisites;
import akka.dispatch.Dispatchers;
import akka.dispatch.MessageDispatcher;
import akka.dispatch.MessageDispatcherConfigurator;
import com.typesafe.config.Config;
import com.typesafe.config.ConfigValueFactory;

/**
 * Replaces the type of Akka's default dispatcher, so that entities get threads with large stacks
 * unless their code chooses a dispatcher. Shards and singleton managers run on such threads, and
 * every actor or stream that is started from one inherits them. All others get the usual threads.
 *
 * <p>A stream of the system's materializer, such as a projection, is no child of its entity. Akka
 * looks its dispatcher up on the entity's thread, and has no other link between the two. {@link
 * InheritedMailbox.ForStreams} recognizes such a stream by its dispatcher.
 */
public final class InheritedDispatcher extends MessageDispatcherConfigurator
    implements CustomDispatchers.Owner {
  static final String ID = "tidemark.entities.children";

  private final CustomDispatchers custom = new CustomDispatchers();
  private final MessageDispatcher usual;
  private final MessageDispatcher forEntities;

  /** Made by Akka, also for each other dispatcher that names no type. Those keep their threads. */
  public InheritedDispatcher(Config config, DispatcherPrerequisites prerequisites) {
    super(config, prerequisites);
    usual = new LeaseCheckingDispatcher(this, this);
    Config likeEntities =
        prerequisites
            .settings()
            .config()
            .getConfig("tidemark.entities.dispatcher")
            .withValue("id", ConfigValueFactory.fromAnyRef(ID))
            .withFallback(config);
    forEntities =
        config.getString("id").equals(Dispatchers.DefaultDispatcherId())
            ? new LeaseCheckingDispatcher(
                this, new DispatcherConfigurator(likeEntities, prerequisites))
            : usual;
  }

  @Override
  public MessageDispatcher dispatcher() {
    return DeepStackExecutor.isCurrentThread() || custom.ownsCurrentThread() ? forEntities : usual;
  }

  @Override
  public CustomDispatchers customDispatchers() {
    return custom;
  }
}
