package io.tidemark.internal.apicheck;

import java.util.Optional;

/**
 * Something that the released commit offered, and that no longer works in this build.
 *
 * @param name identifies the break in the list of accepted breaks, such as {@code setting
 *     tidemark.memory}
 * @param reason what has changed, or the compiler's errors
 * @param searchWord the word that a guide or an example must contain in order to show the broken
 *     name, such as the simple name of a method. It is empty if the break always needs an upgrade
 *     step
 */
record Break(String name, String reason, Optional<String> searchWord) {
  /** Returns a break that needs an upgrade step only if a guide or an example has the word. */
  static Break ofName(String name, String reason, String searchWord) {
    return new Break(name, reason, Optional.of(searchWord));
  }

  /** Returns a break that always needs an upgrade step. */
  static Break documented(String name, String reason) {
    return new Break(name, reason, Optional.empty());
  }
}
