/**
 * The controller's changes to configuration that is stored in the metadata: access rules, settings
 * that change at run time, and the cluster's feature level. Start with {@code SettingsChanges}.
 */
package io.tidemark.internal.controller.config;
