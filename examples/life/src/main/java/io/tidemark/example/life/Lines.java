package io.tidemark.example.life;

/**
 * Formats the lines that the accounts, the projection and the outbox write. The third release
 * replaces this class with a faulty version, to make their handlers fail.
 */
final class Lines {
  private Lines() {}

  static String of(String what, long id) {
    return what + " " + id;
  }
}
