/** Limits how long the tests wait. */
package io.conclave.waiting;
