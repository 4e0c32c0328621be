package cinema

import cinema.Show._
import io.tidemark.scaladsl._
import io.tidemark.testkit.TidemarkProcesses
import org.scalatest.concurrent.ScalaFutures
import org.scalatest.matchers.should.Matchers
import org.scalatest.wordspec.AnyWordSpec
import scala.concurrent.duration._
import scala.jdk.CollectionConverters._
import scala.util.Using

class FailoverSpec extends AnyWordSpec with Matchers with ScalaFutures {
  implicit val patience: PatienceConfig = PatienceConfig(timeout = 90.seconds)

  "A held seat" should {
    "stay taken when its leader is killed" in {
      Using.resource(TidemarkProcesses.threeNodes(Cinema.getClass).start()) { nodes =>
        val hamlet = Machines.connect(nodes.system, nodes.addresses.asScala).init(Show.Type).refFor("hamlet")
        nodes.awaitInSync(Show.Type.topic)
        hamlet.ask(Hold(7, "Ann")).futureValue shouldBe Accepted

        nodes.kill(nodes.leader(Show.Type.asJava, "hamlet"))

        hamlet.ask(Hold(7, "Bob")).futureValue shouldBe Rejected("taken")
      }
    }
  }
}
