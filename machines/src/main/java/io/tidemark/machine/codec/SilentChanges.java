package io.tidemark.machine.codec;

import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * Refuses steps that give stored bytes another meaning. Nothing records a migration, so a release
 * that has lost these steps would read other values, and could not notice it.
 */
final class SilentChanges {
  private static final int SAMPLES = 8;

  private SilentChanges() {}

  /** Compares the form of a class after each step with each of its earlier forms. */
  static void refuse(Changes changes, ClassLoader loader) {
    List<Change> all = changes.all();
    List<Formats> before =
        IntStream.rangeClosed(0, all.size())
            .mapToObj(
                i -> new Formats(new Changes(all.subList(i, all.size())), Cases.Others.ALL, loader))
            .toList();
    for (int last = 0; last < all.size(); last++) {
      Class<?> type = all.get(last).type();
      if (!changes.ofContent(type).contains(all.get(last))) {
        continue;
      }
      Set<Class<?>> line = new HashSet<>(Set.of(type));
      for (int first = last; first >= 0; first--) {
        Change step = all.get(first);
        if (!line.contains(step.type())) {
          continue;
        }
        if (step instanceof Change.Converted it) {
          line.add(it.from());
        }
        if (isSilent(
            type, before.get(first), before.get(last + 1), all.subList(first, all.size()))) {
          throw new Refusal(
              "code without the steps for %s from version %s would read older data as other values; give a field or constant with a new meaning or unit a new name",
              type.getSimpleName(), step.version());
        }
      }
    }
  }

  private static boolean isSilent(
      Class<?> type, Formats with, Formats without, List<Change> steps) {
    Format former = with.ofClass(type);
    Format present = without.ofClass(type);
    if (ConvertedFormat.haveOtherNames(former, present)) {
      return false;
    }
    if (former instanceof ObjectFormat one && present instanceof ObjectFormat other) {
      return one.isMistakenFor(other);
    }
    List<String> constants = steps.stream().flatMap(SilentChanges::constantsOf).distinct().toList();
    boolean isTried = false;
    for (int i = 0; i < SAMPLES + constants.size(); i++) {
      String json = new Samples(i, constants, with).of(former);
      Object value = JsonText.tryRead(former, json);
      if (value != null && JsonText.misreads(present, json, value)) {
        return true;
      }
      isTried |= value != null;
    }
    // The application's code has rejected each sample, so only the equal names are known.
    return !isTried
        && ConvertedFormat.fieldsOf(former) != null
        && ConvertedFormat.fieldsOf(present) != null;
  }

  private static Stream<String> constantsOf(Change step) {
    if (step instanceof Change.RenamedField it && Enums.isEnum(it.type())) {
      return Stream.concat(Stream.of(it.from()), Samples.constantsOf(it.type()));
    }
    return step instanceof Change.Converted it ? Samples.constantsOf(it.from()) : Stream.empty();
  }
}
