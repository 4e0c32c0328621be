package io.tidemark.migration.internal.journal;

import io.tidemark.cluster.internal.journal.StoredEvent;
import java.util.List;

/** An event with its persistence ID. */
public record EntityEvent(String id, StoredEvent event) {
  public long number() {
    return event.sequenceNr();
  }

  public EntityEvent withTags(List<String> tags) {
    return new EntityEvent(
        id,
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
