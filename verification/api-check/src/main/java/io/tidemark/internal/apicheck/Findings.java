package io.tidemark.internal.apicheck;

import java.util.List;

/**
 * The result of one part of the check. A part that has found nothing to compare cannot have a
 * result, so that a moved folder or a changed file name cannot make the check pass.
 *
 * @param subject what the part has checked, in the plural, such as {@code settings}
 * @param checkedCount how many of them it has checked; at least 1
 */
record Findings(String subject, int checkedCount, List<Break> breaks) {
  Findings {
    if (checkedCount == 0) {
      throw new IllegalStateException("Found no " + subject + " in the released commit");
    }
  }
}
