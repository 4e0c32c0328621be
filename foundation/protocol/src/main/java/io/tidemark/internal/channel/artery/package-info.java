/**
 * Closes connections of Akka's remoting (Artery) that no longer lead to their peer, so that a node
 * whose host has vanished can be replaced within seconds.
 *
 * <p>{@code StaleConnectionDetector} decides which connections are stale, and {@link
 * ArteryConnectionMonitor} feeds it and closes them. {@link ArteryBlackholes} is unrelated to those
 * two, and reads the network faults that tests inject into Artery.
 */
package io.tidemark.internal.channel.artery;
