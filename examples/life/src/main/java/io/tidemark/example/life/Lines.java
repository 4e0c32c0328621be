package io.tidemark.example.life;

/**
 * Formats the text lines that the sample bank's accounts and its reader of events write. It is a
 * separate class so that the test can simulate a bad deployment by replacing it with a version that
 * makes their handlers fail.
 */
final class Lines {
  private Lines() {}

  static String of(String what, long id) {
    return what + " " + id;
  }
}
