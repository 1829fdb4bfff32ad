/** Finds and starts outside programs for the tests of all modules. */
package io.conclave.programs;
