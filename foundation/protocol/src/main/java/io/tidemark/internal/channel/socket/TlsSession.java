package io.tidemark.internal.channel.socket;

import java.io.EOFException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.function.Supplier;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLEngineResult;
import javax.net.ssl.SSLEngineResult.HandshakeStatus;
import javax.net.ssl.SSLEngineResult.Status;
import javax.net.ssl.SSLException;
import javax.net.ssl.SSLSession;
import org.jspecify.annotations.Nullable;

/**
 * Encrypts and decrypts the bytes of one non-blocking connection with an {@code SSLEngine}. Reading
 * drives the TLS handshake and later key updates. Any TLS messages that these produce are sent with
 * the result of the next {@link #encrypt}.
 */
public final class TlsSession {
  /**
   * The maximum size of a TLS handshake. It exceeds the limit for Tidemark's own handshake, because
   * TLS exchanges certificates.
   */
  private static final int MAX_HANDSHAKE_BYTES = 32 << 10;

  /**
   * The buffer for received ciphertext. It is on the heap, where the JDK's ciphers are fastest. It
   * is smaller than the plaintext buffer, because the engine demands room there even for an
   * incomplete TLS record.
   */
  private static final ThreadLocal<ByteBuffer> RECEIVED =
      ThreadLocal.withInitial(
          () -> ByteBuffer.allocate(FrameReader.BUFFER_BYTES - MAX_HANDSHAKE_BYTES));

  private static final ThreadLocal<ByteBuffer> ENCRYPTED =
      ThreadLocal.withInitial(
          () -> ByteBuffer.allocate(FrameReader.BUFFER_BYTES + 2 * MAX_HANDSHAKE_BYTES));

  private final Supplier<SSLEngine> engineFactory;

  /**
   * The engine, or null before the handshake. A server creates it only when the first bytes arrive,
   * so that idle unauthenticated connections stay cheap.
   */
  private @Nullable SSLEngine engine;

  private ByteBuffer incompleteRecord = ByteBuffer.allocate(0);

  /** The messages of the TLS protocol itself that have not been sent yet. */
  private volatile ByteBuffer pendingOutput = ByteBuffer.allocate(0);

  private int handshakeBytes;
  private volatile boolean established;

  public TlsSession(Supplier<SSLEngine> engineFactory) {
    this.engineFactory = engineFactory;
  }

  /** Starts the TLS handshake or, on an established session, a key update. */
  public synchronized void beginHandshake() throws SSLException {
    if (engine == null) {
      engine = engineFactory.get();
    }
    engine.beginHandshake();
    advanceHandshake();
  }

  /** Returns whether the other side has ended TLS. */
  boolean isClosedByPeer() {
    return established && startedEngine().isInboundDone();
  }

  public boolean isEstablished() {
    return established;
  }

  /** Returns whether TLS has messages of its own to send. */
  boolean hasOutput() {
    return pendingOutput.hasRemaining();
  }

  public SSLSession session() {
    return startedEngine().getSession();
  }

  /**
   * Reads from the socket once, and decrypts all complete TLS records. Returns the number of
   * plaintext bytes, or −1 at the end of the stream.
   *
   * @param plaintext has room for {@link FrameReader#BUFFER_BYTES}
   */
  int read(FrameReader.Source socket, ByteBuffer plaintext) throws IOException {
    ByteBuffer ciphertext = RECEIVED.get().clear().put(incompleteRecord);
    if (socket.read(ciphertext) < 0) {
      return -1;
    }
    if (engine == null) {
      beginHandshake();
    }
    ciphertext.flip();
    boolean wasRecordComplete = true;
    while (wasRecordComplete && ciphertext.hasRemaining()) {
      wasRecordComplete = decrypt(ciphertext, plaintext);
    }
    incompleteRecord = FrameFormat.copyRemaining(ciphertext);
    return plaintext.position();
  }

  /**
   * Decrypts the next TLS record. Returns false if that record is incomplete, or ends the session.
   */
  private synchronized boolean decrypt(ByteBuffer ciphertext, ByteBuffer plaintext)
      throws IOException {
    SSLEngineResult result = startedEngine().unwrap(ciphertext, plaintext);
    if (result.getStatus() == Status.BUFFER_UNDERFLOW) {
      return false;
    }
    if (result.getStatus() == Status.CLOSED) {
      if (plaintext.position() > 0) {
        // Do not throw yet, or the bytes that were decrypted before the close would be lost.
        return false;
      }
      throw new EOFException("the other side ended TLS");
    }
    if (!established) {
      handshakeBytes += result.bytesConsumed();
    }
    checkResult(result);
    advanceHandshake();
    return true;
  }

  /**
   * Runs the engine's handshake steps until it needs more input, and collects the messages to send.
   */
  private void advanceHandshake() throws SSLException {
    while (true) {
      HandshakeStatus status = startedEngine().getHandshakeStatus();
      if (status == HandshakeStatus.NEED_TASK) {
        startedEngine().getDelegatedTask().run();
      } else if (status == HandshakeStatus.NEED_WRAP) {
        ByteBuffer buffer = ENCRYPTED.get().clear().put(pendingOutput);
        SSLEngineResult result = startedEngine().wrap(ByteBuffer.allocate(0), buffer);
        pendingOutput = FrameFormat.copyRemaining(buffer.flip());
        checkResult(result);
      } else {
        return;
      }
    }
  }

  /**
   * Returns any pending TLS messages followed by the encrypted bytes. The buffer is valid only
   * until this thread uses any session again.
   */
  synchronized ByteBuffer encrypt(ByteBuffer plaintext) throws SSLException {
    ByteBuffer encrypted = ENCRYPTED.get().clear().put(pendingOutput);
    while (plaintext.hasRemaining()) {
      SSLEngineResult result = startedEngine().wrap(plaintext, encrypted);
      checkResult(result);
      if (result.bytesProduced() == 0) {
        throw new SSLException("TLS accepts no data: " + result);
      }
    }
    return encrypted.flip();
  }

  /**
   * Throws if an engine operation has failed or the handshake is too large, and records when the
   * handshake has finished.
   */
  private void checkResult(SSLEngineResult result) throws SSLException {
    if (result.getStatus() != Status.OK) {
      throw new SSLException("TLS failed: " + result);
    }
    if (Math.max(handshakeBytes, pendingOutput.remaining()) > MAX_HANDSHAKE_BYTES) {
      throw new SSLException("the TLS handshake has more than " + MAX_HANDSHAKE_BYTES + " bytes");
    }
    if (result.getHandshakeStatus() == HandshakeStatus.FINISHED) {
      established = true;
    }
  }

  private SSLEngine startedEngine() {
    if (engine == null) {
      throw new IllegalStateException("the TLS handshake has not begun");
    }
    return engine;
  }
}
