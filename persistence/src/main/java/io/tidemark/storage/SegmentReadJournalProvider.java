package io.tidemark.storage;

import akka.actor.ExtendedActorSystem;
import akka.persistence.query.ReadJournalProvider;
import com.typesafe.config.Config;
import io.tidemark.internal.journal.PluginSettings;

/** Creates the queries of {@link SegmentReadJournal}. Akka instantiates it from configuration. */
final class SegmentReadJournalProvider implements ReadJournalProvider {
  private final SegmentReadJournal.Java queries;

  public SegmentReadJournalProvider(ExtendedActorSystem system, Config config, String path) {
    queries =
        new SegmentReadJournal.Java(
            system, PluginSettings.refreshInterval(config.atPath(path), path));
  }

  @Override
  public SegmentReadJournal.Java javadslReadJournal() {
    return queries;
  }

  @Override
  public SegmentReadJournal.Scala scaladslReadJournal() {
    return new SegmentReadJournal.Scala(queries);
  }
}
