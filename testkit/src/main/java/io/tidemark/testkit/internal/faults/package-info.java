/**
 * Faults inside a real node's process, without root and without changes to the node's code. A Java
 * agent intercepts a few methods of the JDK. Start with {@code NodeFaults}.
 */
package io.tidemark.testkit.internal.faults;
