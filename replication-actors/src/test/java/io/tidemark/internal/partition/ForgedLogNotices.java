package io.tidemark.internal.partition;

import io.tidemark.internal.log.LogState;
import io.tidemark.internal.log.actor.PartitionLog;
import io.tidemark.internal.wire.ReplicaMessage;

/** Makes a real actor believe that its log has computed a wrong state, which no input can cause. */
final class ForgedLogNotices {
  private ForgedLogNotices() {}

  static ReplicaMessage persisted(Class<?> actor, LogState state)
      throws ReflectiveOperationException {
    var wrapper =
        Class.forName(actor.getName() + "$WrappedLogNotice")
            .getDeclaredConstructor(PartitionLog.Notice.class);
    wrapper.setAccessible(true);
    return (ReplicaMessage) wrapper.newInstance(new PartitionLog.Persisted(state));
  }
}
