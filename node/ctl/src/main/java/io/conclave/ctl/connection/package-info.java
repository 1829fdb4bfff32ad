/** The settings that the clients in {@code ctl.http} and {@code ctl.grpc} share. */
package io.conclave.ctl.connection;
