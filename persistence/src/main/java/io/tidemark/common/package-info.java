/**
 * Contains the types that several parts of the API share, such as record headers, access rules, and
 * descriptions of partitions and backups.
 *
 * <p>All of Tidemark's exceptions extend {@link TidemarkException}. Base decisions on its {@link
 * ErrorCode}, because the wording of messages may change. Apart from {@link StorageMetrics}, the
 * interfaces in this package describe results. They may gain methods in any release and are not
 * meant to be implemented by applications.
 */
@NullMarked
package io.tidemark.common;

import org.jspecify.annotations.NullMarked;
