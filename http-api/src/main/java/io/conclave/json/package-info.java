/** Writes JSON byte for byte as etcd does. The APIs and the log share it. */
package io.conclave.json;
