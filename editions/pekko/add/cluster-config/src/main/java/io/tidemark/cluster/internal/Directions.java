package io.tidemark.cluster.internal;

import org.apache.pekko.remote.transport.ThrottlerTransportAdapter;

/**
 * Where tests drop messages. Java's compiler cannot name these objects, which are nested twice in
 * Scala.
 */
@SuppressWarnings("deprecation")
public final class Directions {
  public static final ThrottlerTransportAdapter.Direction SEND = named("Send");
  public static final ThrottlerTransportAdapter.Direction RECEIVE = named("Receive");
  public static final ThrottlerTransportAdapter.Direction BOTH = named("Both");

  private Directions() {}

  private static ThrottlerTransportAdapter.Direction named(String name) {
    try {
      String type = ThrottlerTransportAdapter.Direction.class.getName() + "$" + name + "$";
      return (ThrottlerTransportAdapter.Direction)
          Class.forName(type).getField("MODULE$").get(null);
    } catch (ReflectiveOperationException e) {
      throw new ExceptionInInitializerError(e);
    }
  }
}
