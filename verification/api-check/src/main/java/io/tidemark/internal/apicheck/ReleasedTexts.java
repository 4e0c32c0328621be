package io.tidemark.internal.apicheck;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.commonmark.node.AbstractVisitor;
import org.commonmark.node.FencedCodeBlock;
import org.commonmark.parser.IncludeSourceSpans;
import org.commonmark.parser.Parser;

/**
 * The guides, examples and test sources of the released commit. Each map leads from a file's path
 * in the project to its text.
 */
record ReleasedTexts(
    Map<String, String> guides, Map<String, String> examples, Map<String, String> tests) {

  /**
   * A fenced block of code in a guide.
   *
   * @param location the page and the line of the opening fence, such as {@code README.md:68}
   */
  record CodeBlock(String location, String language, String code) {}

  static ReleasedTexts read(Path root) throws IOException {
    return new ReleasedTexts(
        readFiles(root, "README\\.md|docs/(learn|how-to|reference)/.*\\.md"),
        readFiles(root, "examples/.*\\.(java|scala|conf|md)"),
        readFiles(root, "(?!examples/).*/src/test/java/.*\\.java"));
  }

  /** Returns the guides' code blocks in the given languages. */
  List<CodeBlock> codeBlocks(String... languages) {
    Parser parser = Parser.builder().includeSourceSpans(IncludeSourceSpans.BLOCKS).build();
    List<CodeBlock> blocks = new ArrayList<>();
    for (var page : guides.entrySet()) {
      var collector =
          new AbstractVisitor() {
            @Override
            public void visit(FencedCodeBlock block) {
              int line = block.getSourceSpans().getFirst().getLineIndex() + 1;
              String location = page.getKey() + ":" + line;
              blocks.add(new CodeBlock(location, block.getInfo(), block.getLiteral()));
            }
          };
      parser.parse(page.getValue()).accept(collector);
    }
    return blocks.stream().filter(block -> List.of(languages).contains(block.language())).toList();
  }

  /** Returns whether a guide or an example has the word, in its code or in its prose. */
  boolean shows(String word) {
    Pattern wholeWord = Pattern.compile("(?<!\\w)" + Pattern.quote(word) + "(?!\\w)");
    return Stream.concat(guides.values().stream(), examples.values().stream())
        .anyMatch(text -> wholeWord.matcher(text).find());
  }

  private static Map<String, String> readFiles(Path root, String pathPattern) throws IOException {
    Pattern wanted = Pattern.compile(pathPattern);
    Map<String, String> texts = new TreeMap<>();
    try (Stream<Path> files = Files.walk(root)) {
      for (Path file : files.toList()) {
        String path = root.relativize(file).toString();
        if (wanted.matcher(path).matches() && !path.contains("/target/")) {
          texts.put(path, Files.readString(file));
        }
      }
    }
    return texts;
  }
}
