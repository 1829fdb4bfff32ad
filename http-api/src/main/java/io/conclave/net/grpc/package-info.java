/**
 * A gRPC server on Netty's HTTP/2, with etcd's messages in protobuf and JSON. Start at {@code
 * GrpcServer}; {@code EtcdApi} lists the messages and calls. It may use the other packages of
 * {@code net}, and no API.
 */
package io.conclave.net.grpc;
