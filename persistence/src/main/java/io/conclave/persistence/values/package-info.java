/**
 * Keeps large values in append-only files, and returns their disk space. Start at {@code ValueLog}.
 * It starts no threads and reaches files only through {@code ValueDisk}, so the simulator runs the
 * same code. It may use the module {@code actors}.
 */
package io.conclave.persistence.values;
