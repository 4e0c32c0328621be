package io.tidemark.internal.entityjournal.projection;

import com.fasterxml.jackson.annotation.JsonSubTypes;
import com.fasterxml.jackson.annotation.JsonTypeInfo;
import io.tidemark.internal.entityjournal.IndexKey;
import io.tidemark.internal.entityjournal.JournalTopic;
import io.tidemark.internal.entityjournal.ScanFilter;
import io.tidemark.internal.entityjournal.StreamId;
import io.tidemark.internal.readers.ReaderId;
import java.util.List;
import java.util.Locale;
import java.util.stream.IntStream;

/**
 * What a projection reads. It is stored with the offset, because an offset alone does not say
 * whether a projection is behind: a projection by tag stays at its last event, however many events
 * with other tags follow.
 */
@JsonTypeInfo(use = JsonTypeInfo.Id.NAME)
@JsonSubTypes({
  @JsonSubTypes.Type(value = ProjectionSource.Unknown.class, name = "unknown"),
  @JsonSubTypes.Type(value = ProjectionSource.Topic.class, name = "topic"),
  @JsonSubTypes.Type(value = ProjectionSource.Query.class, name = "query")
})
public sealed interface ProjectionSource {
  ProjectionSource UNKNOWN = new Unknown();

  /** A source outside of Tidemark, or the source of a projection that has not started yet. */
  record Unknown() implements ProjectionSource {}

  /** One partition of a topic. */
  record Topic(String topic, int partition) implements ProjectionSource {}

  /**
   * A query for the events or durable states in a replicated journal.
   *
   * @param selection the query's tag or entity type
   * @param maxSlice the last slice that the query includes
   */
  record Query(JournalTopic journal, IndexKey selection, int minSlice, int maxSlice)
      implements ProjectionSource {

    /**
     * Returns whether the query selects an entity type, as {@code eventsBySlices} does, rather than
     * a tag.
     */
    public boolean isBySlices() {
      return selection.by() == IndexKey.Attribute.TYPE;
    }

    /** Returns the journal's partitions that hold the query's slices. */
    public List<Integer> partitions() {
      return IntStream.rangeClosed(journal.partitionOf(minSlice), journal.partitionOf(maxSlice))
          .boxed()
          .toList();
    }

    /** Returns the same query for all slices of one partition. */
    public Query inPartition(int partition) {
      int slices = slicesPerPartition();
      return inSlices(partition * slices, (partition + 1) * slices - 1);
    }

    public Query inSlices(int min, int max) {
      return new Query(journal, selection, min, max);
    }

    public Query inAllSlices() {
      return inSlices(0, StreamId.SLICES - 1);
    }

    /** Returns whether the query reads only some of the slices of a partition. */
    public boolean splitsPartition() {
      return minSlice % slicesPerPartition() != 0 || (maxSlice + 1) % slicesPerPartition() != 0;
    }

    /** Returns whether both queries differ at most in their slices. */
    public boolean selectsSameAs(Query other) {
      return journal.equals(other.journal) && selection.equals(other.selection);
    }

    /** Describes the query for an error message, as in "the events of the tag 'a' in __journal". */
    public String describe() {
      return "the %s of the %s '%s' in %s"
          .formatted(
              selection.kind() == StreamId.Kind.STATE ? "durable states" : "events",
              selection.by().name().toLowerCase(Locale.ROOT),
              selection.name(),
              journal.topic());
    }

    /** Returns the ID under which a projection with this query registers in the journal. */
    public ReaderId readerId(String projectionName) {
      return selection.readerId(ReaderId.PROJECTION_PREFIX + projectionName);
    }

    ScanFilter filter(String projectionName) {
      return ScanFilter.of(selection)
          .inSlices(minSlice, maxSlice)
          .forReader(readerId(projectionName));
    }

    private int slicesPerPartition() {
      return StreamId.SLICES / journal.partitions();
    }
  }
}
