package io.tidemark.example.life;

/** All handlers write their lines with this class. */
final class Lines {
  private Lines() {}

  static String of(String what, long id) {
    return what + " " + id;
  }
}
