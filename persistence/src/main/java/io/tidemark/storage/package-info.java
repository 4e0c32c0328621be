/**
 * The local storage as applications see it: its statistics, and the read journal for their own
 * persistent actors. The journal and the snapshot store are chosen in the configuration.
 */
package io.tidemark.storage;
