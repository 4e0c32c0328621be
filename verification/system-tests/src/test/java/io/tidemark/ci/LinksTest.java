package io.tidemark.ci;

import static org.assertj.core.api.Assertions.assertThat;

import io.tidemark.ci.TinyRepository.Result;
import java.nio.file.Path;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Runs {@code .ci/links} on a project with one page and one source file. */
@Tag("long")
@Tag("source-rules")
class LinksTest {
  private TinyRepository repository;

  @BeforeEach
  void createProject(@TempDir Path root) throws Exception {
    repository = new TinyRepository(root);
    repository.write("project/docs/how-to/disks.md", "# Disks\n\n## 2. Replace a node's disk\n");
    repository.output("git init -q project");
  }

  @Test
  void a_source_may_name_existing_pages_and_headings_and_foreign_urls() throws Exception {
    repository.write(
        "project/Source.java",
        """
        // See docs/how-to/disks.md#disks, how-to/disks.md, disks.md and docs/how-to.
        // docs/how-to/disks.md: "Disks".
        fail("See \\"Replace a node's disk\\" in docs/how-to/disks.md.");
        // https://example.org/docs/other.md
        """);

    assertThat(repository.output(".ci/links project")).isEmpty();
  }

  @Test
  void each_missing_page_anchor_and_quoted_heading_in_a_source_is_reported() throws Exception {
    repository.write(
        "project/Source.java",
        """
        // See docs/gone.md, how-to/gone.md, gone.md, docs/old/0001 and docs/how-to/disks.md#gone.
        // docs/how-to/disks.md: "After the page".
        fail("See 'Single quotes' in docs/how-to/disks.md.");
        fail("See \\"Replace a disk\\" in docs/how-to/disks.md.");
        """);

    Result result = repository.run(".ci/links project");

    assertThat(result.exitCode()).isOne();
    assertThat(result.output().lines())
        .containsExactlyInAnyOrder(
            "Source.java docs/gone.md",
            "Source.java how-to/gone.md",
            "Source.java gone.md",
            "Source.java docs/old/0001",
            "Source.java docs/how-to/disks.md#gone",
            "Source.java docs/how-to/disks.md 'After the page'",
            "Source.java docs/how-to/disks.md 'Single quotes'",
            "Source.java docs/how-to/disks.md 'Replace a disk'");
  }

  @Test
  void a_link_to_a_missing_heading_in_a_page_is_reported() throws Exception {
    repository.write("project/README.md", "[Disks](docs/how-to/disks.md#gone)\n");

    Result result = repository.run(".ci/links project");

    assertThat(result.exitCode()).isOne();
    assertThat(result.output()).isEqualTo("./README.md docs/how-to/disks.md#gone\n");
  }
}
