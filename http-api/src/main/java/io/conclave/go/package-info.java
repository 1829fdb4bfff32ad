/**
 * Reproduces the behaviour of Go's standard library that etcd's users rely on. {@code GoText}
 * parses booleans, integers and durations. It depends on no other package of Conclave.
 */
package io.conclave.go;
