package cinema

import akka.actor.typed.ActorSystem
import akka.actor.typed.scaladsl.Behaviors
import io.tidemark.scaladsl._

/** One node. Start it three times, with `-Dnode=1`, `-Dnode=2` and `-Dnode=3`. */
object Cinema {
  def main(args: Array[String]): Unit = {
    val system = ActorSystem[Nothing](Behaviors.empty, "cinema")
    Tidemark(system).joinCluster(() => system.terminate())
    Machines(system).init(Show.Type)
  }
}
