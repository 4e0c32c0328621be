import akka.actor.ActorSystem;
import java.util.concurrent.ForkJoinPool;
import java.util.concurrent.Semaphore;

/** An application without a framework, which keeps all threads of the common pool busy. */
public final class Host {
  public static void main(String[] args) {
    for (int i = 0; i < ForkJoinPool.getCommonPoolParallelism(); i++) {
      ForkJoinPool.commonPool().execute(new Semaphore(0)::acquireUninterruptibly);
    }
    Guest.run(ActorSystem.create("shop"));
  }
}
