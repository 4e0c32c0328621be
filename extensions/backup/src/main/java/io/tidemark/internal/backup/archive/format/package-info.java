/**
 * The names and the binary format of the objects that hold a partition's log in an object store. An
 * object contains whole record batches, followed by a trailer with an index. Its name gives its
 * offsets and its leader epoch, so a listing of the store serves as the catalogue. Start with
 * {@code ObjectName} and {@code ArchivedObject}.
 */
package io.tidemark.internal.backup.archive.format;
