package io.tidemark.internal.channel.handshake;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.tidemark.internal.channel.socket.FrameFormat;
import java.nio.ByteBuffer;
import java.security.GeneralSecurityException;
import java.security.MessageDigest;
import java.security.SecureRandom;
import java.util.HexFormat;
import javax.crypto.Mac;
import javax.crypto.spec.SecretKeySpec;

/**
 * The HMAC with which each side of a handshake proves that it knows the shared secret, without
 * sending the secret. It covers random bytes from both sides, the names in the first frame and the
 * direction of the proof, so an eavesdropper cannot replay it.
 */
record SharedSecretProof(String secret, FrameFormat.Hello hello, String challenge) {
  private static final String ALGORITHM = "HmacSHA256";
  private static final int NONCE_BYTES = 16;
  private static final SecureRandom RANDOM = new SecureRandom();

  static String newNonce() {
    byte[] bytes = new byte[NONCE_BYTES];
    RANDOM.nextBytes(bytes);
    return HexFormat.of().formatHex(bytes);
  }

  /**
   * Computes the proof.
   *
   * @param frameKind the type of the frame that carries the proof, which distinguishes the two
   *     directions
   */
  byte[] compute(byte frameKind) {
    try {
      Mac mac = Mac.getInstance(ALGORITHM);
      mac.init(new SecretKeySpec(secret.getBytes(UTF_8), ALGORITHM));
      mac.update(frameKind);
      mac.update(FrameFormat.encodeHello(hello).head());
      return mac.doFinal(challenge.getBytes(UTF_8));
    } catch (GeneralSecurityException e) {
      throw new IllegalStateException("this Java has no " + ALGORITHM, e);
    }
  }

  /**
   * Verifies the peer's proof in constant time.
   *
   * @throws IllegalArgumentException if the peer has used another secret
   */
  void verify(byte frameKind, ByteBuffer receivedProof) {
    if (!matches(frameKind, receivedProof)) {
      throw new IllegalArgumentException(
          "the secret of '%s' differs between the two sides; check tidemark.security on both"
              .formatted(hello.from()));
    }
  }

  boolean matches(byte frameKind, ByteBuffer receivedProof) {
    return MessageDigest.isEqual(
        compute(frameKind), FrameFormat.copyRemaining(receivedProof).array());
  }

  @Override
  public String toString() {
    return "proof for " + hello;
  }
}
