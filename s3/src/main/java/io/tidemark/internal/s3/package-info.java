/** The object store for URLs that begin with {@code s3://}. Applications call nothing here. */
package io.tidemark.internal.s3;
