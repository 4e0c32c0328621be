package io.tidemark.entities;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import akka.actor.ActorSystem;
import akka.persistence.CapabilityFlag;
import akka.persistence.japi.journal.JavaJournalPerfSpec;
import akka.persistence.japi.journal.JavaJournalSpec;
import akka.persistence.japi.snapshot.JavaSnapshotStoreSpec;
import com.typesafe.config.ConfigFactory;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import org.scalatest.Args;
import org.scalatest.Args$;
import org.scalatest.Suite;
import org.scalatest.events.TestFailed;
import org.scalatest.events.TestSucceeded;
import scala.Option;

/** Akka's own suites, on an actor system that is a node already. They leave it running. */
final class Tck {
  private static final int EVENTS = Integer.getInteger("tidemark.tck.events", 100);

  private Tck() {}

  static void assertJournalPasses(ActorSystem node) {
    String run = UUID.randomUUID().toString();
    assertPasses(
        16,
        new JavaJournalSpec(ConfigFactory.empty()) {
          @Override
          public ActorSystem system() {
            return node;
          }

          @Override
          public String pid() {
            return run + super.pid();
          }

          @Override
          public CapabilityFlag supportsRejectingNonSerializableObjects() {
            return CapabilityFlag.on();
          }

          @Override
          public void afterAll() {}
        });
  }

  static void assertPerformancePasses(ActorSystem node) {
    String run = UUID.randomUUID().toString();
    assertPasses(
        19,
        new JavaJournalPerfSpec(ConfigFactory.empty()) {
          @Override
          public ActorSystem system() {
            return node;
          }

          @Override
          public String pid() {
            return run + super.pid();
          }

          @Override
          public CapabilityFlag supportsRejectingNonSerializableObjects() {
            return CapabilityFlag.on();
          }

          @Override
          public int eventsCount() {
            return EVENTS;
          }

          @Override
          public int measurementIterations() {
            return 1;
          }

          @Override
          public long awaitDurationMillis() {
            return 60_000;
          }

          @Override
          public void afterAll() {}
        });
  }

  static void assertSnapshotStorePasses(ActorSystem node) {
    String run = UUID.randomUUID().toString();
    assertPasses(
        12,
        new JavaSnapshotStoreSpec(ConfigFactory.empty()) {
          @Override
          public ActorSystem system() {
            return node;
          }

          @Override
          public String pid() {
            return run + super.pid();
          }

          @Override
          public void afterAll() {}
        });
  }

  private static void assertPasses(int leastTests, Suite suite) {
    List<String> failed = new CopyOnWriteArrayList<>();
    AtomicInteger passed = new AtomicInteger();
    Args$ defaults = Args$.MODULE$;
    suite.run(
        Option.empty(),
        new Args(
            event -> {
              if (event instanceof TestFailed it) {
                failed.add(it.testName() + ": " + it.message());
              } else if (event instanceof TestSucceeded) {
                passed.incrementAndGet();
              }
            },
            defaults.apply$default$2(),
            defaults.apply$default$3(),
            defaults.apply$default$4(),
            defaults.apply$default$5(),
            defaults.apply$default$6(),
            defaults.apply$default$7(),
            defaults.apply$default$8(),
            defaults.apply$default$9(),
            defaults.apply$default$10()));
    assertEquals(List.of(), failed);
    assertTrue(passed.get() >= leastTests, "only " + passed + " tests have passed");
  }
}
