/**
 * Stores backups in Amazon S3 or a compatible service. Applications call nothing here: they add
 * this module and configure an {@code s3://} URL. Start with {@code S3ObjectStore}.
 */
package io.tidemark.internal.s3;
