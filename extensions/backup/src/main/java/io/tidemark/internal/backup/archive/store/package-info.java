/**
 * A small, blocking interface to an object store, so that backups do not depend on one kind of
 * store. This package implements it for a shared directory; other modules add stores such as S3
 * through {@code ObjectStoreProvider}. Start with {@code ObjectStore}.
 */
package io.tidemark.internal.backup.archive.store;
