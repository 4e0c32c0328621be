/**
 * Tests durability against Linux's own file systems, so that the kernel decides what survives a
 * power loss or a failed flush. The tests in the module {@code persistence} try many more crash
 * points, but on a simulated disk, which can only confirm our own assumptions about file systems.
 */
package io.tidemark.filesystems;
