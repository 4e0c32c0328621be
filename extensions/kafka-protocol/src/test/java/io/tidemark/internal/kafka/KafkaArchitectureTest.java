package io.tidemark.internal.kafka;

import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.noClasses;

import com.tngtech.archunit.core.domain.JavaClasses;
import com.tngtech.archunit.core.importer.ClassFileImporter;
import org.junit.jupiter.api.Test;

class KafkaArchitectureTest {
  /** The way in is {@code BrokerApi}; the rest is what its requests and answers are made of. */
  @Test
  void the_module_uses_the_core_only_through_its_entry_point() {
    JavaClasses classes =
        new ClassFileImporter()
            .withImportOption(location -> !location.contains("/test-classes/"))
            .importPackages("io.tidemark.internal.kafka");

    noClasses()
        .should()
        .dependOnClassesThat()
        .resideInAnyPackage(
            "akka..",
            "io.tidemark.internal.wire..",
            "io.tidemark.internal.replica..",
            "io.tidemark.internal.quorum..",
            "io.tidemark.client..",
            "io.tidemark.cluster..",
            "io.tidemark.internal.log..",
            "io.tidemark.internal.journal..")
        .check(classes);
  }
}
