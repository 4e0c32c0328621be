package cinema

import akka.actor.typed.ActorSystem
import akka.actor.typed.scaladsl.Behaviors
import com.typesafe.config.ConfigFactory
import io.tidemark.scaladsl._

/** One node. Start it three times, with `-Dnode=1`, `-Dnode=2` and `-Dnode=3`. */
object Cinema {
  def main(args: Array[String]): Unit = {
    val config = ConfigFactory.load()
    Tidemark.checkSettings(config)
    val system = ActorSystem[Nothing](Behaviors.empty[Nothing], "cinema", config)
    Tidemark(system).whenFailed.foreach(_ => system.terminate())(system.executionContext)
    Tidemark(system).joinCluster(() => system.terminate())
    Machines(system).init(Show.Type)
  }
}
