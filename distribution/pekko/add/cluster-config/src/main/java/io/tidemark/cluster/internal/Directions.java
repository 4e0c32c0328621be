package io.tidemark.cluster.internal;

import org.apache.pekko.remote.transport.ThrottlerTransportAdapter;

/**
 * Gives Java code the constants with which Pekko's test transport selects the traffic to drop:
 * outgoing, incoming or both. They are doubly nested Scala objects that the Java compiler cannot
 * name, so this class loads them by reflection.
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
