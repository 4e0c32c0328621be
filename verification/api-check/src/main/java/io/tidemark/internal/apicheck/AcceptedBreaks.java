package io.tidemark.internal.apicheck;

import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;
import org.commonmark.node.Heading;
import org.commonmark.node.HtmlBlock;
import org.commonmark.node.Node;
import org.commonmark.node.SourceSpan;
import org.commonmark.parser.IncludeSourceSpans;
import org.commonmark.parser.Parser;

/**
 * Compares the breaks with the list of accepted breaks, so that no break reaches users without an
 * upgrade step in the changelog. Only a name that no released guide or example has needs no step.
 */
final class AcceptedBreaks {
  static final String FILE = ".ci/api-breaks.txt";

  private static final String ARROW = " -> ";
  private static final String UNDOCUMENTED = "undocumented";
  private static final String PLACE_OF_STEPS =
      "under \"## Unreleased\" and \"### Upgrade steps\" in CHANGELOG.md";

  private final List<String> entries;
  private final Set<String> upgradeSteps;
  private final Predicate<String> isShown;

  /**
   * Reads the texts of the list and of the changelog.
   *
   * @param isShown whether a released guide or example has a word
   */
  AcceptedBreaks(String list, String changelog, Predicate<String> isShown) {
    this.entries =
        list.lines().map(String::strip).filter(it -> !it.isEmpty() && !it.startsWith("#")).toList();
    this.upgradeSteps = readUpgradeSteps(changelog);
    this.isShown = isShown;
  }

  /** Returns a message for each wrong entry of the list, and for each break that it lacks. */
  List<String> problemsWith(List<Break> breaks) {
    Map<String, Break> unlisted = new LinkedHashMap<>();
    breaks.forEach(found -> unlisted.putIfAbsent(found.name(), found));
    List<String> problems = new ArrayList<>();
    for (String entry : entries) {
      String[] nameAndStep = entry.split(ARROW, 2);
      String prefix = "The line '%s' of %s ".formatted(entry, FILE);
      if (nameAndStep.length < 2) {
        problems.add(prefix + "must have the form 'BREAK -> HEADING'.");
        continue;
      }
      Break listed = unlisted.remove(nameAndStep[0].strip());
      String step = nameAndStep[1].strip();
      if (listed == null) {
        problems.add(prefix + "matches no break, or repeats another line. Delete it.");
      } else if (step.equals(UNDOCUMENTED)) {
        if (needsUpgradeStep(listed)) {
          problems.add(prefix + "needs an upgrade step, because a guide or an example shows it.");
        }
      } else if (!upgradeSteps.contains(step)) {
        problems.add(
            prefix
                + "names a step that is missing or empty. Write it below '#### %s', %s."
                    .formatted(step, PLACE_OF_STEPS));
      }
    }
    unlisted.values().forEach(found -> problems.add(describeUnlisted(found)));
    return problems;
  }

  private boolean needsUpgradeStep(Break found) {
    return found.searchWord().map(isShown::test).orElse(true);
  }

  private String describeUnlisted(Break found) {
    String advice =
        needsUpgradeStep(found)
            ? "Undo the change. If users gain from it, write an upgrade step below '#### HEADING', %s, and add this line to %s:\n    %s -> HEADING"
                .formatted(PLACE_OF_STEPS, FILE, found.name())
            : "No released guide or example shows it. If the change is intended, add this line to %s:\n    %s -> %s"
                .formatted(FILE, found.name(), UNDOCUMENTED);
    return "Broken: " + found.name() + "\n" + found.reason().indent(2) + "  " + advice;
  }

  /** Returns the headings of the unreleased upgrade steps that have some text. */
  private static Set<String> readUpgradeSteps(String changelog) {
    Set<String> steps = new HashSet<>();
    // The headings above the current block, from level 1 downwards.
    List<String> headings = new ArrayList<>();
    Node document =
        Parser.builder().includeSourceSpans(IncludeSourceSpans.BLOCKS).build().parse(changelog);
    for (Node block = document.getFirstChild(); block != null; block = block.getNext()) {
      if (block instanceof Heading heading) {
        headings
            .subList(Math.min(heading.getLevel() - 1, headings.size()), headings.size())
            .clear();
        // Use the heading's source, so that the list can repeat it with its backticks.
        SourceSpan line = heading.getSourceSpans().getFirst();
        String source =
            changelog.substring(line.getInputIndex(), line.getInputIndex() + line.getLength());
        headings.add(source.replaceFirst("^ *#+", "").strip());
      } else if (!(block instanceof HtmlBlock)
          && headings.size() >= 4
          && headings.subList(1, 3).equals(List.of("Unreleased", "Upgrade steps"))) {
        steps.add(headings.get(3));
      }
    }
    return steps;
  }
}
