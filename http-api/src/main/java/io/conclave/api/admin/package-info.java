/**
 * The routes for operators: version, metrics, diagnosis, backup, log level and the web page. {@code
 * MonitoringRoutes} serves those of the metrics port. It may use {@code api}, {@code api.auth} and
 * {@code client}.
 */
package io.conclave.api.admin;
