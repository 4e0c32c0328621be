package io.tidemark.entities;

import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assertions.fail;
import static org.junit.jupiter.api.DynamicTest.dynamicTest;
import static org.junit.platform.engine.discovery.DiscoverySelectors.selectClass;
import static org.junit.platform.launcher.EngineFilter.includeEngines;
import static org.junit.platform.launcher.core.LauncherDiscoveryRequestBuilder.request;

import akka.actor.ActorSystem;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.junit.jupiter.api.DynamicTest;
import org.junit.platform.engine.TestExecutionResult;
import org.junit.platform.launcher.Launcher;
import org.junit.platform.launcher.TestExecutionListener;
import org.junit.platform.launcher.TestIdentifier;
import org.junit.platform.launcher.TestPlan;
import org.junit.platform.launcher.core.LauncherFactory;
import org.scalatest.Suite;

/**
 * Chooses the node on which the suites of Akka's Technology Compatibility Kit (TCK) run.
 *
 * <p>The ScalaTest engine constructs a suite without arguments, so the suite asks this class for
 * its actor system. A suite that Surefire starts gets the {@link SharedNode}. A test that needs the
 * suite elsewhere, for example in a cluster whose leaders it kills, calls {@link #run}.
 */
final class TckNode {
  private static volatile ActorSystem chosen;

  private TckNode() {}

  static ActorSystem system() {
    return chosen != null ? chosen : SharedNode.startOnce().classicSystem();
  }

  /**
   * Runs a suite on the given node, and returns the outcomes as dynamic tests, so that Surefire
   * reports each case.
   */
  static List<DynamicTest> run(Class<? extends Suite> suite, ActorSystem node) {
    Map<TestIdentifier, TestExecutionResult> results = new ConcurrentHashMap<>();
    Launcher launcher = LauncherFactory.create();
    TestPlan plan;
    chosen = node;
    try {
      plan =
          launcher.discover(
              request().selectors(selectClass(suite)).filters(includeEngines("scalatest")).build());
      launcher.execute(
          plan,
          new TestExecutionListener() {
            @Override
            public void executionFinished(TestIdentifier test, TestExecutionResult result) {
              results.put(test, result);
            }
          });
    } finally {
      chosen = null;
    }
    // A failure outside the cases, such as in beforeAll, belongs to the suite as a whole.
    results.keySet().stream()
        .filter(TestIdentifier::isContainer)
        .forEach(container -> assertPassed(container, results.get(container)));
    assertTrue(plan.containsTests(), "no test was found in " + suite.getName());
    return plan.getRoots().stream()
        .flatMap(engine -> plan.getDescendants(engine).stream())
        .filter(TestIdentifier::isTest)
        .map(
            test -> dynamicTest(test.getDisplayName(), () -> assertPassed(test, results.get(test))))
        .toList();
  }

  private static void assertPassed(TestIdentifier test, TestExecutionResult result) {
    assertNotNull(result, test.getDisplayName() + ": did not run");
    if (result.getStatus() != TestExecutionResult.Status.SUCCESSFUL) {
      fail(test.getDisplayName() + ": " + result, result.getThrowable().orElse(null));
    }
  }
}
