package io.tidemark.entities;

import akka.Done;
import akka.NotUsed;
import akka.persistence.Persistence;
import akka.persistence.query.DurableStateChange;
import akka.persistence.query.Offset;
import akka.persistence.query.scaladsl.DurableStateStorePagedPersistenceIdsQuery;
import akka.persistence.query.scaladsl.DurableStateStoreQuery;
import akka.persistence.query.typed.scaladsl.DurableStateStoreBySliceQuery;
import akka.persistence.state.scaladsl.DurableStateUpdateStore;
import akka.persistence.state.scaladsl.GetObjectResult;
import akka.stream.scaladsl.Source;
import scala.collection.immutable.Range;
import scala.collection.immutable.Seq;
import scala.concurrent.Future;
import scala.jdk.javaapi.OptionConverters;

/**
 * Adapts {@link JournalDurableStateStore}, Tidemark's durable state plugin, to Akka's Scala
 * interfaces. Java applications need it too, because {@code DurableStateBehavior} always calls the
 * Scala API internally.
 */
record ScalaJournalDurableStateStore(JournalDurableStateStore states, Persistence persistence)
    implements DurableStateUpdateStore<Object>,
        DurableStateStoreQuery<Object>,
        DurableStateStorePagedPersistenceIdsQuery<Object>,
        DurableStateStoreBySliceQuery<Object> {
  @Override
  public Future<GetObjectResult<Object>> getObject(String id) {
    return ScalaJournalQueries.future(states.getObject(id).thenApply(it -> it.toScala()));
  }

  @Override
  public Future<Done> upsertObject(String id, long revision, Object value, String tag) {
    return ScalaJournalQueries.future(states.upsertObject(id, revision, value, tag));
  }

  @Override
  @SuppressWarnings("deprecation")
  public Future<Done> deleteObject(String id) {
    return deleteObject(id, 0);
  }

  @Override
  public Future<Done> deleteObject(String id, long revision) {
    return ScalaJournalQueries.future(states.deleteObject(id, revision));
  }

  @Override
  public Source<DurableStateChange<Object>, NotUsed> currentChanges(String tag, Offset offset) {
    return states.currentChanges(tag, offset).asScala();
  }

  @Override
  public Source<DurableStateChange<Object>, NotUsed> changes(String tag, Offset offset) {
    return states.changes(tag, offset).asScala();
  }

  @Override
  public Source<DurableStateChange<Object>, NotUsed> currentChangesBySlices(
      String entityType, int min, int max, Offset offset) {
    return states.currentChangesBySlices(entityType, min, max, offset).asScala();
  }

  @Override
  public Source<DurableStateChange<Object>, NotUsed> changesBySlices(
      String entityType, int min, int max, Offset offset) {
    return states.changesBySlices(entityType, min, max, offset).asScala();
  }

  @Override
  public Source<String, NotUsed> currentPersistenceIds(scala.Option<String> afterId, long limit) {
    return states.currentPersistenceIds(OptionConverters.toJava(afterId), limit).asScala();
  }

  @Override
  public int sliceForPersistenceId(String persistenceId) {
    return states.sliceForPersistenceId(persistenceId);
  }

  @Override
  public Seq<Range> sliceRanges(int numberOfRanges) {
    return persistence.sliceRanges(numberOfRanges);
  }
}
