/** Reads the contents of states, in the classes of Java and Scala. */
package io.tidemark.machine.reflect;
