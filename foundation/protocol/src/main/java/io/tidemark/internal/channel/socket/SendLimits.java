package io.tidemark.internal.channel.socket;

/**
 * The limits on the bytes that wait to be sent to one peer, so that a peer that does not read
 * cannot fill the heap.
 *
 * <p>Invariant: no frame is lost while its connection stays open. A sender asks {@link #hasRoomFor}
 * before it sends a large frame, and otherwise fails the request with a retriable error. Small
 * frames, such as those errors, use the remaining room. When that is exhausted too, the connection
 * closes.
 */
public final class SendLimits {
  /** The limit on all unsent bytes. */
  public static final int MAX_BYTES = 64 << 20;

  /** The part of that limit which large frames may use. */
  public static final int MAX_BYTES_OF_LARGE_FRAMES = 56 << 20;

  /** The size up to which a frame is not much larger than the error that could replace it. */
  private static final int SMALL_FRAME_BYTES = 2 << 10;

  private SendLimits() {}

  /** Returns whether a frame may be queued behind this many unsent bytes. */
  public static boolean hasRoomFor(int frameBytes, long unsentBytes) {
    return isSmall(frameBytes) || unsentBytes + frameBytes <= MAX_BYTES_OF_LARGE_FRAMES;
  }

  public static boolean isSmall(int frameBytes) {
    return frameBytes <= SMALL_FRAME_BYTES;
  }
}
