import play.core.server.ProdServerStart;
import play.core.server.RealServerProcess;
import scala.collection.immutable.ArraySeq;

/** Starts Play's production server, and uses the actor system that Play has created. */
public final class Host {
  public static void main(String[] args) {
    var server = ProdServerStart.start(new RealServerProcess(new ArraySeq.ofRef<>(args)));
    Guest.run(((play.core.server.Server) server).applicationProvider().get().get().actorSystem());
  }
}
