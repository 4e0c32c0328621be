package io.tidemark.internal.journal.plugin;

import akka.persistence.SaveSnapshotFailure;
import akka.persistence.snapshot.japi.SnapshotStore;
import io.tidemark.internal.supervision.FatalFailureMonitor;
import scala.PartialFunction;
import scala.runtime.BoxedUnit;

/**
 * A store that saves a snapshot whole or not at all. After a failed save, Akka would delete all
 * snapshots with that sequence number. An earlier one may be all that is left of deleted events.
 */
public abstract class AtomicSnapshotStore extends SnapshotStore {
  @Override
  public void preStart() {
    FatalFailureMonitor.get(context().system()).watch(self());
  }

  @Override
  public final void aroundReceive(PartialFunction<Object, BoxedUnit> receive, Object message) {
    if (message instanceof SaveSnapshotFailure) {
      sender().tell(message, self());
    } else {
      super.aroundReceive(receive, message);
    }
  }
}
