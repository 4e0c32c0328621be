package io.tidemark.entities;

import akka.NotUsed;
import akka.persistence.Persistence;
import akka.persistence.query.Offset;
import akka.persistence.query.typed.EventEnvelope;
import akka.stream.scaladsl.Source;
import io.tidemark.entities.internal.journal.JournalPluginSettings;
import io.tidemark.entities.internal.journal.JournalStores;

/**
 * Creates the read journals for Java and Scala with all query interfaces that the application's
 * version of Akka has.
 *
 * <p>The JVM cannot load a class if one of its interfaces is missing, and Akka treats that error as
 * fatal. {@link JournalQueries} and {@link ScalaJournalQueries} therefore implement only the
 * interfaces that all supported versions have, and subclasses add the newer interfaces.
 *
 * <p>Invariant: such a subclass is not loaded unless its interfaces exist. That is why each has a
 * static factory method: the bytecode verifier would load the subclass in order to check a {@code
 * return new ...} in this class, even in a branch that never runs.
 */
final class ReadJournalFactory {
  private ReadJournalFactory() {}

  static JournalQueries forJava(JournalStores stores, JournalPluginSettings settings) {
    // <!-- not pekko 1 -->
    if (hasNewerInterfaces()) {
      return NewerJavaQueries.create(stores, settings);
    }
    // <!-- /not pekko 1 -->
    return new JournalQueries(stores, settings);
  }

  static ScalaJournalQueries forScala(JournalQueries queries, Persistence persistence) {
    // <!-- not pekko 1 -->
    if (hasNewerInterfaces()) {
      return NewerScalaQueries.create(queries, persistence);
    }
    // <!-- /not pekko 1 -->
    return new ScalaJournalQueries(queries, persistence);
  }

  // <!-- not pekko 1 -->
  /**
   * Returns whether the application's version of Akka has all the newer query interfaces. It is
   * enough to look for the interface that Akka added last.
   */
  private static boolean hasNewerInterfaces() {
    try {
      Class.forName(
          "akka.persistence.query.typed.javadsl.EventsByPersistenceIdStartingFromSnapshotQuery");
      return true;
    } catch (ClassNotFoundException e) {
      return false;
    }
  }

  /** Only declares the interfaces, because {@link JournalQueries} already has their methods. */
  private static final class NewerJavaQueries extends JournalQueries
      implements akka.persistence.query.typed.javadsl.CurrentEventsByPersistenceIdTypedQuery,
          akka.persistence.query.typed.javadsl.EventsByPersistenceIdTypedQuery,
          akka.persistence.query.typed.javadsl
              .CurrentEventsByPersistenceIdStartingFromSnapshotQuery,
          akka.persistence.query.typed.javadsl.EventsByPersistenceIdStartingFromSnapshotQuery,
          akka.persistence.query.typed.javadsl.CurrentEventsBySliceStartingFromSnapshotsQuery,
          akka.persistence.query.typed.javadsl.EventsBySliceStartingFromSnapshotsQuery {
    private NewerJavaQueries(JournalStores stores, JournalPluginSettings settings) {
      super(stores, settings);
    }

    static JournalQueries create(JournalStores stores, JournalPluginSettings settings) {
      return new NewerJavaQueries(stores, settings);
    }
  }

  private static final class NewerScalaQueries extends ScalaJournalQueries
      implements akka.persistence.query.typed.scaladsl.CurrentEventsByPersistenceIdTypedQuery,
          akka.persistence.query.typed.scaladsl.EventsByPersistenceIdTypedQuery,
          akka.persistence.query.typed.scaladsl
              .CurrentEventsByPersistenceIdStartingFromSnapshotQuery,
          akka.persistence.query.typed.scaladsl.EventsByPersistenceIdStartingFromSnapshotQuery,
          akka.persistence.query.typed.scaladsl.CurrentEventsBySliceStartingFromSnapshotsQuery,
          akka.persistence.query.typed.scaladsl.EventsBySliceStartingFromSnapshotsQuery {
    private NewerScalaQueries(JournalQueries queries, Persistence persistence) {
      super(queries, persistence);
    }

    static ScalaJournalQueries create(JournalQueries queries, Persistence persistence) {
      return new NewerScalaQueries(queries, persistence);
    }

    @Override
    public <E> Source<EventEnvelope<E>, NotUsed> currentEventsByPersistenceIdTyped(
        String persistenceId, long fromSequenceNr, long toSequenceNr) {
      return queries
          .<E>currentEventsByPersistenceIdTyped(persistenceId, fromSequenceNr, toSequenceNr)
          .asScala();
    }

    @Override
    public <E> Source<EventEnvelope<E>, NotUsed> eventsByPersistenceIdTyped(
        String persistenceId, long fromSequenceNr, long toSequenceNr) {
      return queries
          .<E>eventsByPersistenceIdTyped(persistenceId, fromSequenceNr, toSequenceNr)
          .asScala();
    }

    @Override
    public <S, E>
        Source<EventEnvelope<E>, NotUsed> currentEventsByPersistenceIdStartingFromSnapshot(
            String persistenceId,
            long fromSequenceNr,
            long toSequenceNr,
            scala.Function1<S, E> transform) {
      return queries
          .<S, E>currentEventsByPersistenceIdStartingFromSnapshot(
              persistenceId, fromSequenceNr, toSequenceNr, transform::apply)
          .asScala();
    }

    @Override
    public <S, E> Source<EventEnvelope<E>, NotUsed> eventsByPersistenceIdStartingFromSnapshot(
        String persistenceId,
        long fromSequenceNr,
        long toSequenceNr,
        scala.Function1<S, E> transform) {
      return queries
          .<S, E>eventsByPersistenceIdStartingFromSnapshot(
              persistenceId, fromSequenceNr, toSequenceNr, transform::apply)
          .asScala();
    }

    @Override
    public <S, E> Source<EventEnvelope<E>, NotUsed> currentEventsBySlicesStartingFromSnapshots(
        String entityType,
        int minSlice,
        int maxSlice,
        Offset offset,
        scala.Function1<S, E> transform) {
      return queries
          .<S, E>currentEventsBySlicesStartingFromSnapshots(
              entityType, minSlice, maxSlice, offset, transform::apply)
          .asScala();
    }

    @Override
    public <S, E> Source<EventEnvelope<E>, NotUsed> eventsBySlicesStartingFromSnapshots(
        String entityType,
        int minSlice,
        int maxSlice,
        Offset offset,
        scala.Function1<S, E> transform) {
      return queries
          .<S, E>eventsBySlicesStartingFromSnapshots(
              entityType, minSlice, maxSlice, offset, transform::apply)
          .asScala();
    }
  }
  // <!-- /not pekko 1 -->
}
