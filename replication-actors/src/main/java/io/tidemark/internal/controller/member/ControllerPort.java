package io.tidemark.internal.controller.member;

import io.tidemark.internal.controller.decision.ControllerEffect;
import io.tidemark.internal.log.LogEvent;
import io.tidemark.internal.metadata.MetadataChange;
import io.tidemark.internal.metadata.MetadataRecordCodec;
import io.tidemark.internal.protocol.controller.ControllerRequest;
import io.tidemark.internal.protocol.controller.ControllerResponse;
import io.tidemark.internal.protocol.controller.QuorumMessage;
import io.tidemark.internal.protocol.metadata.MetadataRecord;
import io.tidemark.internal.replication.ReplicaEffect;
import java.nio.ByteBuffer;
import java.util.function.Consumer;

/**
 * Gives {@code ControllerReplicaCore}, which runs a node's part of the controller quorum, access to
 * the clock, the metadata log on disk and the rest of the node. The controller and its Raft quorum
 * perform no I/O themselves, so that either an actor or the deterministic simulator can run them by
 * implementing this interface. No method blocks.
 */
public interface ControllerPort {

  /** Messages to other nodes. Each may be lost. */
  interface Network {
    void ask(String address, ReplicaEffect.Send send);

    void askVote(
        String address, QuorumMessage.VoteRequest request, QuorumMessage.Expectation expected);

    void greet(String address, QuorumMessage.HelloRequest hello);

    void begin(String address, QuorumMessage.BeginQuorumEpoch message);

    void end(String address, QuorumMessage.EndQuorumEpoch message);

    void requestLogEnd(ControllerEffect.RequestLogEnd request);
  }

  /** Monotonic time in nanoseconds, not negative. */
  long now();

  long wallClockMs();

  long random();

  /** Schedules a call of the core's {@code timePassed} for this time or earlier. */
  void wakeAt(long deadline);

  void persist(LogEvent event);

  void recoverLog();

  void answer(ReplicaEffect.ReadAndAnswer read);

  /**
   * Reads batches from the metadata log. If they are not in memory, returns null and passes them to
   * the core's {@code wasRead} later.
   */
  ByteBuffer read(long from, long limit, int maxBytes);

  /**
   * Decodes a metadata record. The simulator overrides this to decode each record only once for all
   * nodes.
   */
  default MetadataRecord decode(byte[] record) {
    return MetadataRecordCodec.decode(record);
  }

  void imageChanged(MetadataChange change, boolean isSnapshot);

  /**
   * Tells the local broker which node leads the quorum. The address is null if there is no leader
   * (−1), or if the leader's address is unknown.
   */
  void controllerMoved(int leader, String address);

  /** Starts or stops the coordination of backups, which runs only on the active controller. */
  void runBackups(boolean active);

  void askBackups(ControllerRequest task, Consumer<ControllerResponse> answer);

  void report(boolean warning, String message);

  /** Reports an exception that a controller decision threw. The controller keeps running. */
  void fault(RuntimeException cause);

  /** Stops this quorum member. The core must receive no further input. */
  void stop(String reason);
}
