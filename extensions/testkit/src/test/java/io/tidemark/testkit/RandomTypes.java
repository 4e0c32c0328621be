package io.tidemark.testkit;

import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/** Writes the source code of random types, and of random values of them. */
final class RandomTypes {
  /** The source of a value has this text if a machine may refuse it. */
  static final String DOUBTFUL = "/*?*/";

  private static final int DEPTH = 3;

  record Type(String name, Supplier<String> value) {
    String next() {
      return "((%s) (%s))".formatted(name, value.get());
    }
  }

  private final Random random;
  private final List<String> declarations = new ArrayList<>();
  private int names;

  RandomTypes(Random random) {
    this.random = random;
  }

  String declarations() {
    return String.join("\n", declarations);
  }

  private String any(String... choices) {
    return choices[random.nextInt(choices.length)];
  }

  /** In each source, N stands for a random int, and W for a random long. */
  private Type leaf(String name, String... sources) {
    return new Type(
        name,
        () ->
            any(sources)
                .replaceAll("\\bN\\b", "(" + (random.nextInt() >> random.nextInt(32)) + ")")
                .replaceAll("\\bW\\b", "(" + random.nextLong() + "L)"));
  }

  private Type comparable() {
    return switch (random.nextInt(16)) {
      case 0 -> leaf("Integer", "N");
      case 1 -> leaf("Long", "W", "1L", "Long.MIN_VALUE");
      case 2 ->
          leaf("Double", "Double.longBitsToDouble(W)", "-0.0", "Double.NaN", "1.0 / 0", "5.0");
      case 3 -> leaf("Float", "Float.intBitsToFloat(N)", "0.1f");
      case 4 -> leaf("BigDecimal", "BigDecimal.valueOf(W, N % 40)", "new BigDecimal(\"1.10\")");
      case 5 -> leaf("Character", "(char) N", "'@'");
      case 6 ->
          leaf(
              "ZonedDateTime",
              "Instant.ofEpochSecond(N).atZone(ZoneId.of(\"Asia/Tokyo\"))",
              "ZonedDateTime.parse(\"2030-10-27T02:30+01:00[Europe/Berlin]\")");
      case 7 ->
          leaf("OffsetDateTime", "Instant.ofEpochMilli(W).atOffset(ZoneOffset.ofHours(N % 18))");
      case 8 -> leaf("Duration", "Duration.ofNanos(N)", "Duration.ofSeconds(W, N)");
      case 9 -> leaf("Instant", "Instant.ofEpochSecond(N, W)", "Instant.MAX", "Instant.MIN");
      case 10 -> leaf("UUID", "new UUID(W, W)");
      case 11 -> leaf("DayOfWeek", "DayOfWeek.MONDAY.plus(N)");
      case 12 -> leaf("Boolean", "N > 0");
      default ->
          leaf(
              "String",
              "\"\" + (char) N",
              "\"Aa\"",
              "\"BB\"",
              "\"\"",
              "\"@HashMap\"",
              "\"\\ud83d\\ude00\\ud83d\"",
              "\"NaN\"");
    };
  }

  Type type(int depth) {
    // A queue has no equals, so it is never inside of a key.
    return switch (random.nextInt(depth == 0 ? 3 : depth < DEPTH ? 12 : 13)) {
      case 0, 1 -> comparable();
      case 2 ->
          leaf(
              "Object",
              "N",
              "W",
              "(short) N",
              "(byte) N",
              "BigInteger.TEN",
              "ZoneId.of(\"UTC\")",
              "ZoneOffset.UTC",
              "LocalDate.ofEpochDay(N)",
              "Period.ofDays(N)",
              "Year.of(N % 99999)",
              "OptionalLong.of(W)",
              "List.of(1, 2L)",
              "new Date(W)",
              DOUBTFUL + "new java.sql.Timestamp(N)",
              DOUBTFUL + "new StringBuilder()");
      case 3, 4 -> record(depth, "");
      case 5 -> sealed(depth);
      case 6 ->
          collection(
              any("List", "Collection"),
              type(depth - 1),
              "#",
              "List.copyOf(#)",
              "new ArrayList<E>(#)",
              "new LinkedList<E>(#)",
              "TreePVector.<E>from(#)",
              "ConsPStack.<E>from(#)");
      case 7 ->
          collection(
              any("Set", "Collection"),
              type(depth - 1),
              "Set.copyOf(#)",
              "new HashSet<E>(#)",
              "new LinkedHashSet<E>(#)",
              "HashTreePSet.<E>from(#)",
              "OrderedPSet.<E>from(#)");
      case 8 ->
          collection(
              any("Set", "SortedSet"),
              comparable(),
              "new TreeSet<E>(#)",
              "new TreeSet<E>(#).descendingSet()",
              "TreePSet.<E>from(#)",
              "TreePSet.<E>from(#).descendingSet()",
              DOUBTFUL + "TreePSet.<E>from(Comparator.comparing(Object::toString), #)");
      case 9 -> collection("Optional", type(depth - 1), "#.stream().findFirst()");
      case 10 ->
          map(
              type(depth - 1),
              depth,
              "#",
              "Map.copyOf(#)",
              "new HashMap<E>(#)",
              "HashTreePMap.<E>from(#)",
              "OrderedPMap.<E>from(#)");
      case 11 ->
          map(
              comparable(),
              depth,
              "new TreeMap<E>(#)",
              "TreePMap.<E>from(#).descendingMap()",
              DOUBTFUL + "new IdentityHashMap<E>(#)");
      default ->
          collection(
              "Collection",
              type(depth - 1),
              "new ArrayDeque<E>(#)",
              "AmortizedPQueue.<E>empty().plusAll(#)",
              "HashTreePBag.<E>from(#)");
    };
  }

  /** A record that also has arrays. It is no key, because equal ones have different hash codes. */
  Type root() {
    return record(
        "",
        List.of(
            type(DEPTH),
            leaf("byte[]", "new byte[] {(byte) N}"),
            leaf("long[][]", "new long[][] {{W}, {}, null}")));
  }

  private Type record(int depth, String parent) {
    return record(parent, Stream.generate(() -> type(depth - 1)).limit(random.nextInt(4)).toList());
  }

  private Type record(String parent, List<Type> fields) {
    String name = "R" + names++;
    declarations.add(
        "record %s(%s) %s {}"
            .formatted(
                name,
                join(
                    IntStream.range(0, fields.size())
                        .mapToObj(i -> fields.get(i).name() + " f" + i)),
                parent));
    return new Type(
        name,
        () ->
            "new %s(%s)"
                .formatted(
                    name,
                    join(fields.stream().map(it -> random.nextInt(10) == 0 ? "null" : it.next()))));
  }

  private Type sealed(int depth) {
    String name = "S" + names++;
    declarations.add("sealed interface %s {}".formatted(name));
    List<Type> cases =
        List.of(record(depth, "implements " + name), record(depth, "implements " + name));
    return new Type(name, () -> cases.get(random.nextInt(2)).next());
  }

  /** In each source, E stands for the type arguments, and # for the elements. */
  private Type collection(String declared, Type element, String... sources) {
    return container(declared, element.name(), sources, () -> list(element, random.nextInt(5)));
  }

  private Type map(Type key, int depth, String... sources) {
    Type value = type(depth - 1);
    return container(
        "Map",
        key.name() + ", " + value.name(),
        sources,
        () -> {
          int size = random.nextInt(4);
          return "zip(%s, %s)".formatted(list(key, size), list(value, size));
        });
  }

  private Type container(
      String declared, String arguments, String[] sources, Supplier<String> elements) {
    return new Type(
        declared + '<' + arguments + '>',
        () -> any(sources).replace("<E>", '<' + arguments + '>').replace("#", elements.get()));
  }

  private static String list(Type element, int size) {
    return "Arrays.<%s>asList(%s)"
        .formatted(element.name(), join(Stream.generate(element::next).limit(size)));
  }

  private static String join(Stream<String> parts) {
    return parts.collect(Collectors.joining(", "));
  }
}
