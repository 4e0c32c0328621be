package io.tidemark.archive;

/** A call of an {@link ObjectStore} has failed. The message names the store or the object. */
public final class ObjectStoreException extends RuntimeException {
  private static final long serialVersionUID = 1L;

  private final boolean lost;

  /** For a failure that may pass, such as a time-out or wrong credentials. */
  public ObjectStoreException(String message, Throwable cause) {
    this(message, cause, false);
  }

  private ObjectStoreException(String message, Throwable cause, boolean lost) {
    super(message, cause);
    this.lost = lost;
  }

  public static ObjectStoreException missing(String url) {
    return new ObjectStoreException("the object " + url + " is missing", null, true);
  }

  public static ObjectStoreException damaged(String url, String why) {
    return new ObjectStoreException("the object " + url + " is damaged: " + why, null, true);
  }

  /** Returns whether the store works, but the object is missing or damaged. */
  public boolean isLost() {
    return lost;
  }
}
