/**
 * The places that can hold a copy of an archive. Start at {@code ObjectStore}. It knows nothing
 * about the content of the files.
 */
package io.conclave.ctl.archive.store;
