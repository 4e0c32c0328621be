package io.tidemark.entities;

import akka.actor.ExtendedActorSystem;
import akka.actor.typed.ActorSystem;
import akka.actor.typed.javadsl.Adapter;
import akka.persistence.Persistence;
import akka.persistence.query.ReadJournalProvider;
import akka.persistence.state.DurableStateStoreProvider;
import com.typesafe.config.Config;
import io.tidemark.entities.internal.journal.JournalPluginSettings;
import io.tidemark.entities.internal.journal.JournalStores;

/**
 * The factory through which Akka Persistence creates the replicated journal's query plugin and
 * durable state store, for both the Java and the Scala API. Akka instantiates it from the plugins'
 * configuration, so applications never use it directly.
 */
final class JournalProvider implements ReadJournalProvider, DurableStateStoreProvider {
  private final ActorSystem<?> system;
  private final JournalStores stores;
  private final JournalPluginSettings settings;

  /** Creates the provider for one plugin. Akka calls this constructor through reflection. */
  public JournalProvider(ExtendedActorSystem system, Config config, String pluginId) {
    this.system = Adapter.toTyped(system);
    this.settings = JournalPluginSettings.of(system.settings().config(), config, pluginId);
    this.stores = JournalStores.of(this.system, settings);
  }

  @Override
  public JournalQueries javadslReadJournal() {
    return ReadJournalFactory.forJava(stores, settings);
  }

  @Override
  public akka.persistence.query.scaladsl.ReadJournal scaladslReadJournal() {
    return ReadJournalFactory.forScala(javadslReadJournal(), Persistence.get(system));
  }

  @Override
  public akka.persistence.state.javadsl.DurableStateStore<Object> javadslDurableStateStore() {
    return new JournalDurableStateStore(stores);
  }

  @Override
  public akka.persistence.state.scaladsl.DurableStateStore<Object> scaladslDurableStateStore() {
    return new ScalaJournalDurableStateStore(
        new JournalDurableStateStore(stores), Persistence.get(system));
  }
}
