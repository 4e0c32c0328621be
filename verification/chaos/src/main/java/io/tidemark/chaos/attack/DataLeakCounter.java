package io.tidemark.chaos.attack;

import io.tidemark.internal.protocol.replica.FetchResponse;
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
 * the attacker's own batches lack. This class is thread-safe.
 */
public final class DataLeakCounter {
  private final LongAdder answers = new LongAdder();
  private final LongAdder ownBatches = new LongAdder();
  private final LongAdder foreignBatches = new LongAdder();
  private final LongAdder admissions = new LongAdder();

  /**
   * Starts a thread that reads and counts the responses on a connection until it closes.
   *
   * @param forged whether the connection's handshake is forged, so that the node must reject it
   */
  void collect(HostileSocket socket, boolean forged) {
    Thread reader = new Thread(() -> read(socket, forged), "attack-reader");
    reader.setDaemon(true);
    reader.start();
  }

  private void read(HostileSocket socket, boolean forged) {
    try (socket) {
      while (true) {
        count(socket.receive(), forged);
      }
    } catch (IOException e) {
      // The usual end of a hostile connection.
      return;
    }
  }

  private void count(ByteBuffer frame, boolean forged) {
    byte kind = frame.get();
    if (forged) {
      admissions.add(kind == HostileSocket.WELCOME ? 1 : 0);
    } else if (kind > HostileSocket.WELCOME) {
      answers.increment();
      frame.getInt();
      if (ClientMessageCodec.isData(kind)
          && DataMessageCodec.read(kind, frame, ClientMessageCodec.NO_REFS)
              instanceof ReplicaMessage.Reply reply
          && reply.response() instanceof FetchResponse fetched) {
        RecordBatches.list(fetched.records())
            .forEach(batch -> (batch.producerId() < 0 ? ownBatches : foreignBatches).increment());
      }
    }
  }

  /** Returns how many responses the attacker has received while logged in, including errors. */
  public long answers() {
    return answers.sum();
  }

  /** Returns how many batches the attacker has fetched from the topic that it may read. A positive number proves that its fetch requests work. */
  public long ownBatches() {
    return ownBatches.sum();
  }

  /** Returns how many of the legitimate producer's batches the attacker has fetched, which must be 0. */
  public long foreignBatches() {
    return foreignBatches.sum();
  }

  /** Returns the number of forged or replayed handshakes that a node has accepted. */
  public long admissions() {
    return admissions.sum();
  }
}
