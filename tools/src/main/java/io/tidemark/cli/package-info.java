/**
 * The commands of {@code bin/tidemark} that run a node, show a cluster's status, inspect logs,
 * repair the quorum and run the demo. The command {@code bench} is in the module {@code
 * benchmarks}. Start with {@code Main}.
 */
package io.tidemark.cli;
