package shop;

/** Marks the classes that Akka's Jackson serializer stores. */
public interface JsonSerializable {}
