/**
 * Decides when a partition's leader uploads its records to the object store, and when it lists the
 * objects that are already there.
 *
 * <p>The leader knows only the interface {@code Uploads}, which {@code UploadScheduler} implements.
 * Like the leader, the scheduler performs no I/O, so that the simulator can run it. It asks for a
 * task with {@code RunArchiveTask}, and receives the result as {@code ArchiveTaskCompleted}.
 */
package io.tidemark.internal.backup.upload;
