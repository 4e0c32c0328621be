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

    void askLogEnd(ControllerEffect.AskLogEnd ask);
  }

  /** Monotonic time in nanoseconds, not negative. */
  long now();

  long wallClockMs();

  long random();

  /** Call {@code timePassed} at this time, or earlier. */
  void wakeAt(long deadline);

  void persist(LogEvent event);

  void recoverLog();

  void answer(ReplicaEffect.ReadAndAnswer read);

  /** Returns the batches if they are in memory. Otherwise null, and {@code wasRead} follows. */
  ByteBuffer read(long from, long limit, int maxBytes);

  /** The simulator overrides it, to decode each record only once for all nodes. */
  default MetadataRecord decode(byte[] record) {
    return MetadataRecordCodec.decode(record);
  }

  void imageChanged(MetadataChange change, boolean isSnapshot);

  /** The address is null without a leader (−1), or while it is unknown. */
  void controllerMoved(int leader, String address);

  /** The work on backups runs while this controller is active. */
  void runBackups(boolean active);

  void askBackups(ControllerRequest task, Consumer<ControllerResponse> answer);

  void report(boolean warning, String message);

  /** A decision has thrown this exception. The controller goes on. */
  void fault(RuntimeException cause);

  /** This member must get no further input. */
  void stop(String reason);
}
