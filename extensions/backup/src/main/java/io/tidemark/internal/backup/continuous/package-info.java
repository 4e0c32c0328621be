/**
 * Takes backups while the cluster runs. It captures the committed end offsets of all partitions in
 * a backup manifest, and writes the manifest once the object store has all of the records. It also
 * expires old backups, schedules merges of objects, and looks for lost objects. Start with {@code
 * ContinuousBackup}.
 */
package io.tidemark.internal.backup.continuous;
