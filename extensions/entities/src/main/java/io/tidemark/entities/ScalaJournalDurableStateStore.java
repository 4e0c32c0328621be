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
record ScalaJournalDurableStateStore(JournalDurableStateStore delegate, Persistence persistence)
    implements DurableStateUpdateStore<Object>,
        DurableStateStoreQuery<Object>,
        DurableStateStorePagedPersistenceIdsQuery<Object>,
        DurableStateStoreBySliceQuery<Object> {
  @Override
  public Future<GetObjectResult<Object>> getObject(String persistenceId) {
    return ScalaJournalQueries.toScalaFuture(
        delegate.getObject(persistenceId).thenApply(it -> it.toScala()));
  }

  @Override
  public Future<Done> upsertObject(String persistenceId, long revision, Object value, String tag) {
    return ScalaJournalQueries.toScalaFuture(
        delegate.upsertObject(persistenceId, revision, value, tag));
  }

  @Override
  @SuppressWarnings("deprecation")
  public Future<Done> deleteObject(String persistenceId) {
    return deleteObject(persistenceId, 0);
  }

  @Override
  public Future<Done> deleteObject(String persistenceId, long revision) {
    return ScalaJournalQueries.toScalaFuture(delegate.deleteObject(persistenceId, revision));
  }

  @Override
  public Source<DurableStateChange<Object>, NotUsed> currentChanges(String tag, Offset offset) {
    return delegate.currentChanges(tag, offset).asScala();
  }

  @Override
  public Source<DurableStateChange<Object>, NotUsed> changes(String tag, Offset offset) {
    return delegate.changes(tag, offset).asScala();
  }

  @Override
  public Source<DurableStateChange<Object>, NotUsed> currentChangesBySlices(
      String entityType, int minSlice, int maxSlice, Offset offset) {
    return delegate.currentChangesBySlices(entityType, minSlice, maxSlice, offset).asScala();
  }

  @Override
  public Source<DurableStateChange<Object>, NotUsed> changesBySlices(
      String entityType, int minSlice, int maxSlice, Offset offset) {
    return delegate.changesBySlices(entityType, minSlice, maxSlice, offset).asScala();
  }

  @Override
  public Source<String, NotUsed> currentPersistenceIds(scala.Option<String> afterId, long limit) {
    return delegate.currentPersistenceIds(OptionConverters.toJava(afterId), limit).asScala();
  }

  @Override
  public int sliceForPersistenceId(String persistenceId) {
    return delegate.sliceForPersistenceId(persistenceId);
  }

  @Override
  public Seq<Range> sliceRanges(int numberOfRanges) {
    return persistence.sliceRanges(numberOfRanges);
  }
}
