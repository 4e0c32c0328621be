package io.tidemark.chaos.attack;

import io.tidemark.common.ErrorCode;
import io.tidemark.internal.protocol.replica.FetchResponse;
import io.tidemark.internal.protocol.replica.ProduceResponse;
import io.tidemark.internal.record.RecordBatches;
import io.tidemark.internal.wire.ClientMessageCodec;
import io.tidemark.internal.wire.DataMessageCodec;
import io.tidemark.internal.wire.ReplicaMessage;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.concurrent.atomic.LongAdder;

/**
 * Inspects the responses that the hostile client of {@code chaos attack} receives, to detect
 * security breaches. It counts forged handshakes that a node accepted, and record batches from the
 * topic that the attacker must not read. Those batches are recognized by their producer ID, which
 * the attacker's own batches lack. It also counts what became of the {@link UnreadableBatches}.
 * This class is thread-safe.
 */
public final class DataLeakCounter {
  private final LongAdder responses = new LongAdder();
  private final LongAdder permittedBatches = new LongAdder();
  private final LongAdder forbiddenBatches = new LongAdder();
  private final LongAdder acceptedForgeries = new LongAdder();
  private final LongAdder storedPayloads = new LongAdder();
  private final LongAdder rejectedPayloads = new LongAdder();

  /**
   * Starts a thread that reads and counts the responses on a connection until it closes.
   *
   * @param forged whether the connection's handshake is forged, so that the node must reject it
   */
  void startReading(HostileSocket socket, boolean forged) {
    Thread reader = new Thread(() -> readUntilClosed(socket, forged), "attack-reader");
    reader.setDaemon(true);
    reader.start();
  }

  private void readUntilClosed(HostileSocket socket, boolean forged) {
    try (socket) {
      while (true) {
        countFrame(socket.receive(), forged);
      }
    } catch (IOException e) {
      // The usual end of a hostile connection.
      return;
    }
  }

  private void countFrame(ByteBuffer frame, boolean forged) {
    byte kind = frame.get();
    if (forged) {
      acceptedForgeries.add(kind == HostileSocket.WELCOME ? 1 : 0);
    } else if (kind > HostileSocket.WELCOME) {
      responses.increment();
      frame.getInt();
      if (ClientMessageCodec.isReplicaMessage(kind)
          && DataMessageCodec.read(kind, frame, ClientMessageCodec.NO_REFS)
              instanceof ReplicaMessage.Reply reply) {
        countReply(reply);
      }
    }
  }

  private void countReply(ReplicaMessage.Reply reply) {
    if (reply.response() instanceof FetchResponse fetched) {
      RecordBatches.parse(fetched.records())
          .forEach(
              batch -> (batch.producerId() < 0 ? permittedBatches : forbiddenBatches).increment());
    } else if (reply.requestId() == UnreadableBatches.REQUEST_ID
        && reply.response() instanceof ProduceResponse produced) {
      storedPayloads.add(produced.error() == ErrorCode.NONE ? 1 : 0);
      rejectedPayloads.add(produced.error() == ErrorCode.INVALID_RECORD ? 1 : 0);
    }
  }

  /** Returns how many of the {@link UnreadableBatches} a leader has stored, which must be 0. */
  long storedPayloads() {
    return storedPayloads.sum();
  }

  /** Returns how many of the {@link UnreadableBatches} a leader has rejected as invalid. */
  long rejectedPayloads() {
    return rejectedPayloads.sum();
  }

  /** Returns how many responses the attacker has received while logged in, including errors. */
  public long responses() {
    return responses.sum();
  }

  /**
   * Returns how many batches the attacker has fetched from the topic that it may read. A positive
   * number proves that its fetch requests work.
   */
  public long permittedBatches() {
    return permittedBatches.sum();
  }

  /**
   * Returns how many of the legitimate producer's batches the attacker has fetched, which must be
   * 0.
   */
  public long forbiddenBatches() {
    return forbiddenBatches.sum();
  }

  /** Returns the number of forged or replayed handshakes that a node has accepted. */
  public long acceptedForgeries() {
    return acceptedForgeries.sum();
  }
}
