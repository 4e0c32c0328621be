/**
 * Contains the types that several parts of the API share, such as record headers, access rules, and
 * descriptions of partitions and backups.
 *
 * <p>The exception classes of Tidemark's API extend {@link TidemarkException}. Base decisions on an
 * exception's {@link ErrorCode}, because the wording of messages may change. Apart from {@link
 * StorageMetrics}, the interfaces in this package describe results. They may gain methods in any
 * release and are not meant to be implemented by applications.
 */
@NullMarked
package io.tidemark.common;

import org.jspecify.annotations.NullMarked;
