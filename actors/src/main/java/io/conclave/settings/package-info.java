/**
 * Reads and validates sections of the configuration. {@code SettingsReader} collects all problems
 * and reports them together. It depends on no other package of Conclave.
 */
package io.conclave.settings;
