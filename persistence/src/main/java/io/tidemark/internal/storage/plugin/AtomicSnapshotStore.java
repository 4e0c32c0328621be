package io.tidemark.internal.storage.plugin;

import akka.persistence.SaveSnapshotFailure;
import akka.persistence.snapshot.japi.SnapshotStore;
import io.tidemark.internal.supervision.FatalFailureMonitor;
import scala.PartialFunction;
import scala.runtime.BoxedUnit;

/**
 * A base class for snapshot stores whose saves are atomic, which disables Akka's cleanup after a
 * failed save.
 *
 * <p>Akka normally deletes all snapshots with the failed snapshot's sequence number. That could
 * remove an intact earlier snapshot with the same number, which is the only copy of the state if
 * its events have been deleted. An atomic save leaves nothing to clean up, so this class only
 * forwards the failure to the persistent actor.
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
