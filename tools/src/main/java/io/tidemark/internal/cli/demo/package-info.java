/**
 * The command {@code demo}. It starts a local cluster, writes records while it takes one node down,
 * and then verifies that no acknowledged record was lost. Start with {@code DemoRun}.
 */
package io.tidemark.internal.cli.demo;
