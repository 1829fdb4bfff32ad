/**
 * Reads values that may be on disk for the responses of all APIs, on the threads of {@code
 * ReadThreads}.
 */
package io.conclave.reading;
