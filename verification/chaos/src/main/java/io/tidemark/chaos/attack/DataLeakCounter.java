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
   * Reads on a thread of its own until the connection ends.
   *
   * @param forged whether the node must reject its greeting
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

  /** Requests of the attacker's user that got any answer. */
  public long answers() {
    return answers.sum();
  }

  /** Fetched batches of the sandbox. They show that the attacker's fetches work. */
  public long ownBatches() {
    return ownBatches.sum();
  }

  /** Fetched batches of the honest writers. */
  public long foreignBatches() {
    return foreignBatches.sum();
  }

  /** Returns the number of forged or replayed handshakes that a node has accepted. */
  public long admissions() {
    return admissions.sum();
  }
}
