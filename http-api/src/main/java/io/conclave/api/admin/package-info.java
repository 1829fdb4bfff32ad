/**
 * The routes for operators: version, metrics, diagnosis, backup, log level and the web page. Each
 * class handles its own paths; start at {@code MetricsRoutes} or {@code DiagnosisRoute}. It may use
 * {@code api}, {@code api.auth} and {@code client}.
 */
package io.conclave.api.admin;
