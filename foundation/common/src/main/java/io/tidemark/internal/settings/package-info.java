/**
 * Reads the settings below {@code tidemark}, and rejects wrong names and values with a clear error.
 * The settings themselves are beside the code that uses them. Start with {@code SettingsReader}.
 */
package io.tidemark.internal.settings;
