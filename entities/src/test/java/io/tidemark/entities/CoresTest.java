package io.tidemark.entities;

import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.noClasses;

import com.tngtech.archunit.core.importer.ClassFileImporter;
import org.junit.jupiter.api.Test;

class CoresTest {

  @Test
  void the_core_uses_no_akka_clocks_threads_or_randomness() {
    noClasses()
        .that()
        .haveNameMatching(".*\\.FailoverTimes(\\$.*)?")
        .should()
        .dependOnClassesThat()
        .haveNameMatching(
            "(akka|scala|org\\.slf4j|java\\.(io|net|nio|time|util\\.concurrent))\\..*|java\\.lang\\.(System|Thread)|java\\.util\\.Random")
        .check(new ClassFileImporter().importPackages("io.tidemark.entities"));
  }
}
