package io.tidemark.jvm;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class ProjectTreeTest {
  @TempDir private Path root;

  @Test
  void modules_in_subfolders_are_found_and_those_of_profiles_are_not() throws IOException {
    Path nested = Files.createDirectories(root.resolve("group/nested"));
    Files.writeString(nested.resolve("pom.xml"), "");
    writeRootPom("<module>group/nested</module> <module>examples/${example}</module>");

    assertThat(ProjectTree.modulesOf(root)).containsExactly(new ProjectTree.Module(nested));
  }

  @Test
  void a_pom_without_modules_is_rejected() throws IOException {
    writeRootPom("");

    assertThatIllegalStateException()
        .isThrownBy(() -> ProjectTree.modulesOf(root))
        .withMessageContaining("lists no modules");
  }

  @Test
  void a_listed_module_whose_folder_is_missing_is_rejected() throws IOException {
    writeRootPom("<module>moved</module>");

    assertThatIllegalStateException()
        .isThrownBy(() -> ProjectTree.modulesOf(root))
        .withMessageContaining("lists moved");
  }

  private void writeRootPom(String modules) throws IOException {
    Files.writeString(root.resolve("pom.xml"), "<modules>" + modules + "</modules>");
  }
}
