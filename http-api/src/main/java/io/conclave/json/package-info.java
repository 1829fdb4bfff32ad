/**
 * Writes JSON byte for byte as etcd does, and configures Jackson for all other JSON. The APIs, the
 * log and the commands share it.
 */
package io.conclave.json;
