package io.tidemark;

import com.sun.source.tree.ClassTree;
import com.sun.source.tree.MethodTree;
import com.sun.source.tree.ModifiersTree;
import com.sun.source.tree.Tree;
import com.sun.source.tree.VariableTree;
import com.sun.source.util.JavacTask;
import com.sun.source.util.TreePath;
import com.sun.source.util.Trees;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import javax.lang.model.element.Modifier;
import javax.tools.ToolProvider;

/** Extracts the comments that users see: those of packages, and of public or protected members. */
final class PublishedJavadoc {
  private final Map<String, String> comments = new TreeMap<>();
  private final Trees trees;

  private PublishedJavadoc(Trees trees) {
    this.trees = trees;
  }

  /** Returns the comments by qualified name. The comments of overloads are concatenated. */
  static Map<String, String> read(List<Path> sources) throws IOException {
    var compiler = ToolProvider.getSystemJavaCompiler();
    try (var files = compiler.getStandardFileManager(null, null, StandardCharsets.UTF_8)) {
      var task =
          (JavacTask)
              compiler.getTask(
                  /* out= */ null,
                  files,
                  /* diagnosticListener= */ null,
                  List.of("-proc:none"),
                  /* classes= */ null,
                  files.getJavaFileObjectsFromPaths(sources));
      var javadoc = new PublishedJavadoc(Trees.instance(task));
      for (var unit : task.parse()) {
        TreePath root = new TreePath(unit);
        String name = unit.getPackageName().toString();
        javadoc.add(name, new TreePath(root, unit.getPackage()));
        unit.getTypeDecls().forEach(it -> javadoc.visit(name, new TreePath(root, it)));
      }
      return javadoc.comments;
    }
  }

  private void visit(String owner, TreePath path) {
    if (path.getLeaf() instanceof ClassTree type && isVisible(type.getModifiers(), path)) {
      String name = owner + "." + type.getSimpleName();
      add(name, path);
      type.getMembers().forEach(it -> visit(name, new TreePath(path, it)));
    } else if (path.getLeaf() instanceof MethodTree it && isVisible(it.getModifiers(), path)) {
      add(owner + "#" + it.getName(), path);
    } else if (path.getLeaf() instanceof VariableTree it && isVisible(it.getModifiers(), path)) {
      add(owner + "#" + it.getName(), path);
    }
  }

  private void add(String name, TreePath path) {
    comments.merge(name, Objects.toString(trees.getDocComment(path), ""), String::concat);
  }

  private static boolean isVisible(ModifiersTree modifiers, TreePath path) {
    var flags = modifiers.getFlags();
    return path.getParentPath().getLeaf().getKind() == Tree.Kind.INTERFACE
        ? !flags.contains(Modifier.PRIVATE)
        : flags.contains(Modifier.PUBLIC) || flags.contains(Modifier.PROTECTED);
  }
}
