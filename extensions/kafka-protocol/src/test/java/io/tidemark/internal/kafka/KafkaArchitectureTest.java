package io.tidemark.internal.kafka;

import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.noClasses;

import com.tngtech.archunit.core.domain.JavaClasses;
import com.tngtech.archunit.core.importer.ClassFileImporter;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("long")
@Tag("source-rules")
class KafkaArchitectureTest {
  /** The module must reach the broker only through {@code BrokerApi}. */
  @Test
  void the_kafka_module_does_not_depend_on_actor_replica_quorum_storage_or_client_packages() {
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
            "io.tidemark.internal.partition..",
            "io.tidemark.internal.quorum..",
            "io.tidemark.client..",
            "io.tidemark.cluster..",
            "io.tidemark.internal.log..",
            "io.tidemark.internal.storage..")
        .check(classes);
  }
}
