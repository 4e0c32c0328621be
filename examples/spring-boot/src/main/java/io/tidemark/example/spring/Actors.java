package io.tidemark.example.spring;

import akka.actor.typed.ActorSystem;

/** A bean that makes an actor system and a Spring application stop together, whichever is first. */
public final class Actors implements AutoCloseable {
  private final ActorSystem<Void> system;
  private volatile boolean closing;

  public Actors(ActorSystem<Void> system) {
    this.system = system;
    system.classicSystem().registerOnTermination(this::exitUnlessClosing);
  }

  public ActorSystem<Void> system() {
    return system;
  }

  /**
   * Exits the JVM if the actor system has terminated on its own, for example because the node was
   * downed, so that a process supervisor restarts it.
   */
  private void exitUnlessClosing() {
    if (!closing) {
      // On a new thread, because Spring's shutdown hook calls close(), which waits for this one.
      new Thread(() -> System.exit(1), "exit-after-actor-system").start();
    }
  }

  /**
   * Terminates the actor system, and waits until the node has closed its storage. Spring calls this
   * after the last request.
   */
  @Override
  public void close() throws InterruptedException {
    closing = true;
    system.terminate();
    // Do not use join(). It relies on a callback, and with exit-jvm = on, Akka blocks the thread
    // of those callbacks in System.exit until this method returns.
    while (!system.classicSystem().whenTerminated().isCompleted()) {
      Thread.sleep(50);
    }
  }
}
