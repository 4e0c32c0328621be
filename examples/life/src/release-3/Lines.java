package io.tidemark.example.life;

/**
 * The deliberate bug of the third release: the array is too short, so about one line in eight
 * throws an exception.
 */
final class Lines {
  private static final String[] RECENT = new String[7];

  private Lines() {}

  static String of(String what, long id) {
    String line = what + " " + id;
    RECENT[(int) ((what.charAt(0) + what.length() + id) % 8)] = line;
    return line;
  }
}
