package io.tidemark;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.client.Consumer;
import io.tidemark.client.Producer;
import io.tidemark.common.TidemarkException;
import io.tidemark.jvm.ProjectTree;
import java.io.IOException;
import java.lang.reflect.Constructor;
import java.lang.reflect.Field;
import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.lang.reflect.Type;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.Supplier;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;

/** Checks the types of the public API, that is, of the packages that are not internal. */
class ApiTest {
  private static final Pattern OWN_TYPE =
      Pattern.compile("io\\.tidemark(\\.[a-z]\\w*)*\\.[A-Z][\\w$]*(?![\\w$.(])");

  /**
   * A record cannot gain a component without breaking the code that constructs or deconstructs it.
   * Add a record here only if applications construct it, or if its components are complete by
   * nature. Any other result should be an interface.
   */
  private static final String ALLOWED_RECORDS =
      """
      Acl Backup BackupProgress CommittableMessage Consumer.DrainingControl ConsumerEvent.Assigned
      ConsumerEvent.Lost ConsumerEvent.OutOfRange ConsumerEvent.Revoked ConsumerEvent.Truncated
      ConsumerRecord Header NewTopic
      PartitionEvent.CaughtUp PartitionEvent.PositionLost PartitionEvent.Received
      ProducerMessage ProducerMessage.Message ProducerMessage.MultiMessage
      ProducerMessage.MultiResult ProducerMessage.MultiResultPart ProducerMessage.PassThroughMessage
      ProducerMessage.PassThroughResult ProducerMessage.Result
      ProducerRecord StartPosition.At StartPosition.Earliest StartPosition.Latest
      StartPosition.Since StartPosition.Uncommitted Subscription.Assignment Subscription.Topics
      Subscription.TopicPattern
      TableChange TopicPartition TransactionResult.Aborted TransactionResult.Committed
      TransactionResult.Unknown Transactional.Envelope Transactional.Message Versioned
      """;

  private static List<String> packages;
  private static List<Class<?>> api;
  private static Set<String> names;

  @BeforeAll
  static void readApi() throws Exception {
    packages = ProjectFiles.javaApiPackages();
    api = new ArrayList<>();
    for (String name : packages) {
      for (Path source : list(foldersOf(name).get(0))) {
        String file = source.getFileName().toString();
        if (file.endsWith(".java")) {
          addIfVisible(load(name + "." + file.replace(".java", "")));
        }
      }
    }
    names = api.stream().map(Class::getName).collect(Collectors.toSet());
    assertTrue(api.containsAll(List.of(Producer.class, Consumer.Control.class)));
  }

  @Test
  void public_api_signatures_expose_no_internal_types() {
    assertEquals(List.of(), api.stream().flatMap(ApiTest::leaks).toList());
  }

  @Test
  void the_api_leak_check_finds_an_internal_type_in_each_part_of_a_signature() {
    assertEquals(9, leaks(Leaky.class).filter(it -> it.contains("$Hidden is")).count());
  }

  @Test
  void api_exceptions_extend_tidemark_exception_and_their_names_end_in_exception() {
    List<Class<?>> exceptions = api.stream().filter(Throwable.class::isAssignableFrom).toList();

    assertThat(exceptions.size()).isGreaterThan(1);
    assertEquals(
        List.of(),
        exceptions.stream()
            .filter(
                it ->
                    !TidemarkException.class.isAssignableFrom(it)
                        || !it.getName().endsWith("Exception"))
            .toList());
  }

  @Test
  void each_package_of_the_api_is_in_one_module_and_is_null_marked() throws Exception {
    for (String name : packages) {
      assertEquals(1, foldersOf(name).size(), name);
      assertTrue(load(name + ".package-info").isAnnotationPresent(NullMarked.class), name);
    }
  }

  @Test
  void each_public_type_outside_the_core_and_the_client_is_marked_as_one_that_may_change()
      throws IOException {
    List<Path> unmarked = new ArrayList<>();
    for (String name : packages) {
      Path folder = foldersOf(name).get(0);
      if (folder.startsWith(ProjectTree.path("extensions"))) {
        list(folder).stream()
            .filter(Files::isRegularFile)
            .filter(source -> ProjectTree.read(source).contains("\npublic "))
            .filter(source -> !ProjectTree.read(source).contains("\n@ApiMayChange\n"))
            .forEach(unmarked::add);
      }
    }

    assertThat(unmarked).as("types without @ApiMayChange").isEmpty();
  }

  @Test
  void no_api_signature_uses_a_completion_stage_or_future_of_void() {
    assertThat(
            api.stream()
                .flatMap(ApiTest::signatures)
                .filter(it -> it.matches(".*(Stage|Future)<java.lang.Void>.*")))
        .isEmpty();
  }

  @Test
  void only_allowlisted_api_types_are_java_records() {
    assertThat(
            api.stream()
                .filter(Class::isRecord)
                .map(it -> it.getCanonicalName().substring(it.getPackageName().length() + 1)))
        .containsExactlyInAnyOrder(ALLOWED_RECORDS.split("\\s+"));
  }

  @Test
  void each_record_component_is_documented() throws IOException {
    Map<String, String> comments = comments();
    List<String> missing = new ArrayList<>();
    for (Class<?> type : api.stream().filter(Class::isRecord).toList()) {
      String comment = comments.get(type.getCanonicalName());
      Stream.of(type.getRecordComponents())
          .filter(it -> !comment.contains("@param " + it.getName() + " "))
          .forEach(it -> missing.add(type.getName() + "." + it.getName()));
    }

    assertThat(missing).as("components without @param").isEmpty();
  }

  @Test
  void public_javadoc_mentions_no_internal_class() throws IOException {
    Set<String> internal = new HashSet<>();
    for (Path source : ProjectTree.publishedFiles(".java")) {
      internal.add(source.getFileName().toString().replace(".java", ""));
    }
    api.forEach(it -> internal.remove(it.getSimpleName()));
    // A single capitalized word, such as "Node", counts only at the start of an inline tag.
    Pattern className = Pattern.compile("\\b([A-Z][a-z0-9]+){2,}\\b|(?<=@(link|code) )[A-Z]\\w+");
    List<String> found = new ArrayList<>();
    comments()
        .forEach(
            (owner, comment) ->
                className
                    .matcher(comment)
                    .results()
                    .map(MatchResult::group)
                    .filter(internal::contains)
                    .forEach(it -> found.add(owner + " names " + it)));

    assertThat(found).isEmpty();
  }

  private static Map<String, String> comments() throws IOException {
    List<Path> sources = new ArrayList<>();
    for (String name : packages) {
      list(foldersOf(name).get(0)).stream().filter(Files::isRegularFile).forEach(sources::add);
    }
    return PublishedJavadoc.read(sources);
  }

  private static Stream<String> leaks(Class<?> type) {
    return signatures(type)
        .flatMap(
            signature ->
                OWN_TYPE
                    .matcher(signature)
                    .results()
                    .map(MatchResult::group)
                    .distinct()
                    .filter(it -> !names.contains(it) && !it.equals(type.getName()))
                    .map(
                        it ->
                            "%s is not API, but %s shows it: %s"
                                .formatted(it, type.getName(), signature)));
  }

  /** Inherited members need no check, because the supertypes must be API themselves. */
  private static Stream<String> signatures(Class<?> type) {
    return Stream.of(
            Stream.of(type.toGenericString()),
            Stream.concat(
                    Stream.of(type.getGenericSuperclass()), Stream.of(type.getGenericInterfaces()))
                .filter(Objects::nonNull)
                .map(Type::getTypeName),
            Stream.of(type.getDeclaredFields())
                .filter(it -> isVisible(it.getModifiers()))
                .map(Field::toGenericString),
            Stream.of(type.getDeclaredConstructors())
                .filter(it -> isVisible(it.getModifiers()))
                .map(Constructor::toGenericString),
            Stream.of(type.getDeclaredMethods())
                .filter(it -> isVisible(it.getModifiers()))
                .map(Method::toGenericString))
        .flatMap(it -> it);
  }

  private static void addIfVisible(Class<?> type) {
    if (isVisible(type.getModifiers())) {
      api.add(type);
      Stream.of(type.getDeclaredClasses()).forEach(ApiTest::addIfVisible);
    }
  }

  private static boolean isVisible(int modifiers) {
    return Modifier.isPublic(modifiers) || Modifier.isProtected(modifiers);
  }

  private static Class<?> load(String name) throws ClassNotFoundException {
    return Class.forName(name, false, ApiTest.class.getClassLoader());
  }

  private static List<Path> foldersOf(String name) {
    return ProjectTree.modules().stream()
        .map(module -> module.folder().resolve("src/main/java/" + name.replace('.', '/')))
        .filter(ApiTest::hasSources)
        .toList();
  }

  /** A folder that has only subpackages is not a package itself. */
  private static boolean hasSources(Path folder) {
    String[] sources = folder.toFile().list((parent, name) -> name.endsWith(".java"));
    return sources != null && sources.length > 0;
  }

  private static List<Path> list(Path folder) throws IOException {
    try (Stream<Path> entries = Files.list(folder)) {
      return entries.toList();
    }
  }

  static class Hidden extends Exception {}

  /** Shows a hidden type in nine places. */
  abstract static class Leaky<T extends Hidden> extends ArrayList<Hidden>
      implements Supplier<Hidden> {
    public Hidden[] field;
    Hidden notVisible;

    protected Leaky(Hidden parameter) {}

    public abstract List<? extends Hidden> result();

    public abstract void parameter(Hidden parameter);

    public abstract <U extends Hidden> void bound();

    protected abstract void failure() throws Hidden;
  }
}
