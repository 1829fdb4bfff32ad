/** A member's report about itself, and the findings that follow from the reports of a cluster. */
package io.conclave.diagnosis;
