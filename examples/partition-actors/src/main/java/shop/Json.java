package shop;

/** Marks the messages that travel between nodes, which application.conf binds to Jackson. */
public interface Json {}
