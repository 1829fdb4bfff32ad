/** Finds ports for the temporary members that the JUnit kit, the build and the tests start. */
package io.conclave.loopback;
