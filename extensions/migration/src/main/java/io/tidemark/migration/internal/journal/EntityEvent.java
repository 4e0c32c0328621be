package io.tidemark.migration.internal.journal;

import io.tidemark.internal.entityjournal.StoredEvent;
import java.util.List;

/**
 * A serialized event together with its entity's persistence ID, as a journal migration reads it
 * from the source and writes it to the target.
 */
public record EntityEvent(String persistenceId, StoredEvent event) {
  public long sequenceNr() {
    return event.sequenceNr();
  }

  public EntityEvent withTags(List<String> tags) {
    return new EntityEvent(
        persistenceId,
        new StoredEvent(
            event.sequenceNr(),
            event.timestamp(),
            event.writer(),
            event.adapterManifest(),
            tags,
            event.payload(),
            event.metadata()));
  }
}
