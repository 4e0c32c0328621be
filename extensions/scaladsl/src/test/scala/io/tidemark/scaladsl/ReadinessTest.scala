package io.tidemark.scaladsl

import io.tidemark.testkit.TidemarkTestKit
import org.junit.jupiter.api.Assertions.{assertEquals, assertFalse}
import org.junit.jupiter.api.{Tag, Test}
import scala.concurrent.Await
import scala.concurrent.duration._
import scala.util.Using

class ReadinessTest {
  @Tag("long")
  @Test def a_stopped_node_says_why_it_is_not_ready(): Unit =
    Using.resource(TidemarkTestKit.singleNode().start()) { nodes =>
      val node = Tidemark(nodes.node(1))

      Await.result(node.stop(), 1.minute)

      assertFalse(node.isReady)
      assertEquals(
        Some("Node 1 is not ready: it waits for a restart, because it has failed or shut down"),
        node.reasonNotReady)
    }
}
