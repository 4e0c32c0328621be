package io.tidemark.kubernetes;

import static org.assertj.core.api.Assertions.assertThat;

import io.tidemark.jvm.ProjectTree;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Reads the code blocks of the Kubernetes guide, so that the test runs what users read. */
final class Guide {
  private Guide() {}

  /** Returns the first code block below a heading. */
  static String blockBelow(String heading) {
    Matcher block =
        Pattern.compile("(?s)# " + heading + "\n.*?```\\w+\n(.*?)```")
            .matcher(ProjectTree.read("docs/how-to/kubernetes.md"));
    assertThat(block.find()).as("a code block below the heading " + heading).isTrue();
    return block.group(1);
  }
}
