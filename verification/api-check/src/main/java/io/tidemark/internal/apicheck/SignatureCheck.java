package io.tidemark.internal.apicheck;

import static java.util.stream.Collectors.joining;

import akka.annotation.DoNotInherit;
import japicmp.cmp.JApiCmpArchive;
import japicmp.cmp.JarArchiveComparator;
import japicmp.cmp.JarArchiveComparatorOptions;
import japicmp.filter.ClassFilter;
import japicmp.model.AccessModifier;
import japicmp.model.JApiBehavior;
import japicmp.model.JApiChangeStatus;
import japicmp.model.JApiClass;
import japicmp.model.JApiCompatibility;
import japicmp.model.JApiCompatibilityChange;
import japicmp.model.JApiCompatibilityChangeType;
import japicmp.model.JApiConstructor;
import japicmp.model.JApiParameter;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.regex.Pattern;
import javassist.CtClass;
import javassist.Modifier;
import javassist.NotFoundException;

/**
 * Compares the public Java and Scala types of two builds with japicmp, and keeps the changes that
 * can stop an application from compiling or linking. It covers the API that the guides name only in
 * their prose, which no compiler sees.
 */
final class SignatureCheck {
  /** Matches the packages that are not internal, without the anonymous classes of Scala. */
  private static final Pattern API_TYPE =
      Pattern.compile("(?!.*(\\.internal\\.|\\$\\$anon))io\\.tidemark\\..*");

  /** The types that only Tidemark implements, although they lack {@code @DoNotInherit}. */
  private static final Set<String> IMPLEMENTED_ONLY_BY_TIDEMARK =
      Set.of(
          """
          BackupCheckResult Committable CompactionResult$Replica Consumer$Control ConsumerEvent
          ContinuousBackupStatus GroupDescription$Progress NodeFailure PartitionDescription
          PartitionEvent QuorumInfo QuorumInfo$Replica StartPosition Subscription TestCluster
          TransactionResult
          """
              .split("\\s"));

  /** The changes that break only the classes that implement a type. */
  private static final Set<JApiCompatibilityChangeType> NEW_ABSTRACT_METHOD =
      Set.of(
          JApiCompatibilityChangeType.METHOD_ADDED_TO_INTERFACE,
          JApiCompatibilityChangeType.METHOD_ABSTRACT_ADDED_TO_CLASS,
          JApiCompatibilityChangeType.METHOD_ABSTRACT_ADDED_IN_SUPERCLASS,
          JApiCompatibilityChangeType.METHOD_ABSTRACT_ADDED_IN_IMPLEMENTED_INTERFACE,
          JApiCompatibilityChangeType.METHOD_NOW_ABSTRACT);

  private final JApiClass type;
  private final String typeName;
  private final List<Break> breaks = new ArrayList<>();

  private SignatureCheck(JApiClass type) {
    this.type = type;
    this.typeName = type.getFullyQualifiedName();
  }

  static Findings compare(Build released, Build current) {
    var options = new JarArchiveComparatorOptions();
    options.setAccessModifier(AccessModifier.PROTECTED);
    // A missing supertype throws, because ignoring it would hide the methods that it declares.
    options.setClassPathMode(JarArchiveComparatorOptions.ClassPathMode.TWO_SEPARATE_CLASSPATHS);
    options.setOldClassPath(released.classPath().stream().map(Path::toString).toList());
    options.setNewClassPath(current.classPath().stream().map(Path::toString).toList());
    options.getFilters().getIncludes().add((ClassFilter) type -> isApi(type.getName()));
    List<JApiClass> types =
        new JarArchiveComparator(options)
            .compare(archivesOf(released), archivesOf(current)).stream()
                .filter(type -> type.getOldClass().filter(SignatureCheck::isVisible).isPresent())
                .toList();
    return new Findings(
        "public types",
        types.size(),
        types.stream().flatMap(type -> new SignatureCheck(type).findBreaks().stream()).toList());
  }

  private List<Break> findBreaks() {
    String simpleName = List.of(typeName.split("[.$]")).getLast();
    if (type.getChangeStatus() == JApiChangeStatus.REMOVED) {
      return List.of(Break.ofName("type " + typeName, "CLASS_REMOVED", simpleName));
    }
    List<JApiCompatibility> declaration = new ArrayList<>(List.of(type));
    if (!isInternal(type.getSuperclass().getSuperclassOld())) {
      declaration.add(type.getSuperclass());
    }
    type.getInterfaces().stream()
        .filter(supertype -> !isInternal(supertype.getFullyQualifiedName()))
        .forEach(declaration::add);
    declaration.addAll(type.getGenericTemplates());
    report("type " + typeName, simpleName, declaration);

    for (var field : type.getFields()) {
      if (field.getOldFieldOptional().filter(it -> isVisible(it.getModifiers())).isPresent()) {
        report("field " + typeName + "." + field.getName(), field.getName(), List.of(field));
      }
    }
    for (JApiConstructor constructor : type.getConstructors()) {
      if (constructor.getOldConstructor().filter(it -> isVisible(it.getModifiers())).isPresent()) {
        reportCall("constructor " + typeName, simpleName, constructor, constructor);
      }
    }
    for (var method : type.getMethods()) {
      if (method.getOldMethod().map(it -> isVisible(it.getModifiers())).orElse(true)) {
        // Scala compiles a default argument of "ask" to a method such as "ask$default$2".
        String name = method.getName().replaceFirst("\\$.*", "");
        // A guide cannot show a new method, and Scala calls "apply" and operators without a name.
        boolean isShownByType =
            method.getOldMethod().isEmpty() || Set.of("apply", "unapply", "").contains(name);
        reportCall(
            "method " + typeName + "." + method.getName(),
            isShownByType ? simpleName : name,
            method,
            method.getReturnType());
      }
    }
    return breaks;
  }

  private void reportCall(
      String name, String searchWord, JApiBehavior call, JApiCompatibility result) {
    String parameters =
        call.getParameters().stream().map(JApiParameter::getType).collect(joining(", ", "(", ")"));
    // Scala's private[scaladsl] members are public in the class file, and may take internal types.
    if (!isInternal(parameters)) {
      List<JApiCompatibility> parts = new ArrayList<>(List.of(call, result));
      parts.addAll(call.getParameters());
      parts.addAll(call.getGenericTemplates());
      report(name + parameters, searchWord, parts);
    }
  }

  private void report(String name, String searchWord, List<JApiCompatibility> parts) {
    String changes =
        parts.stream()
            .flatMap(part -> part.getCompatibilityChanges().stream())
            .filter(this::breaksApplications)
            .map(change -> change.getType().name())
            .distinct()
            .collect(joining(", "));
    if (!changes.isEmpty()) {
      breaks.add(Break.ofName(name, changes, searchWord));
    }
  }

  private boolean breaksApplications(JApiCompatibilityChange change) {
    if (NEW_ABSTRACT_METHOD.contains(change.getType())) {
      String nameInPackage = typeName.substring(typeName.lastIndexOf('.') + 1);
      return !IMPLEMENTED_ONLY_BY_TIDEMARK.contains(nameInPackage)
          && !type.getOldClass().orElseThrow().hasAnnotation(DoNotInherit.class);
    }
    return !change.isBinaryCompatible() || !change.isSourceCompatible();
  }

  private static boolean isApi(String typeName) {
    return API_TYPE.matcher(typeName).matches();
  }

  private static boolean isInternal(String typeNames) {
    return typeNames.contains(".internal.");
  }

  private static boolean isVisible(CtClass type) {
    try {
      CtClass outer = type.getDeclaringClass();
      return isVisible(type.getModifiers()) && (outer == null || isVisible(outer));
    } catch (NotFoundException e) {
      throw new IllegalStateException("Cannot find the outer class of " + type.getName(), e);
    }
  }

  private static boolean isVisible(int modifiers) {
    return Modifier.isPublic(modifiers) || Modifier.isProtected(modifiers);
  }

  private static List<JApiCmpArchive> archivesOf(Build build) {
    return build.jars().stream().map(jar -> new JApiCmpArchive(jar.toFile(), "n.a.")).toList();
  }
}
