package io.tidemark.example.life;

/**
 * The third release remembers recent lines, in an array that is too short. One line of eight fails.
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
