/** The training run for the AOT cache of the command line. */
package io.conclave.aot.ctl;
